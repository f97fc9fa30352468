package vrrp

import (
	"errors"
	"fmt"
	"net/netip"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// kernel implements Addresses, VirtualLinks and Routes. It records the calls, and fails on request.
type kernel struct {
	mu      sync.Mutex
	on      map[netip.Prefix]bool
	failure error
	// announceErr is the error of every announcement.
	announceErr error
	recorded    []string
	// resting is set while the virtual interface is on standby.
	resting bool
	ensured int // calls of Ensure
	// The kernel removes second together with first, because both are in one subnet.
	first, second netip.Prefix
}

func newKernel(on ...string) *kernel {
	k := &kernel{on: map[netip.Prefix]bool{}}
	for _, p := range on {
		k.on[netip.MustParsePrefix(p)] = true
	}
	return k
}

func (k *kernel) Claim(string, []netip.Prefix) error { return nil }

func (k *kernel) ClaimForOwner(string, []netip.Prefix) error {
	return nil
}

func (k *kernel) Retain(map[string][]netip.Prefix) error { return nil }

func (k *kernel) logf(format string, args ...any) {
	k.recorded = append(k.recorded, fmt.Sprintf(format, args...))
}

func (k *kernel) Announce(_ string, addresses []netip.Addr) error {
	err := k.do("announce", addresses)
	k.mu.Lock()
	defer k.mu.Unlock()
	return errors.Join(err, k.announceErr)
}

func (k *kernel) do(what string, about any) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.logf("%s %s", what, about)
	return k.failure
}

func (*kernel) SetLabels(map[string]map[netip.Prefix]string) {}

func (k *kernel) Ensure(_ string, addresses []netip.Prefix) (added []netip.Prefix, err error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.failure != nil {
		return nil, k.failure
	}
	k.resting = false
	k.ensured++
	for _, p := range addresses {
		if !k.on[p] {
			k.on[p] = true
			added = append(added, p)
			k.logf("add %s", p)
		}
	}
	return added, nil
}

func (k *kernel) Remove(_ string, addresses []netip.Prefix) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.failure != nil {
		return k.failure
	}
	for _, p := range addresses {
		if k.on[p] {
			delete(k.on, p)
			k.logf("remove %s", p)
			if p == k.first {
				delete(k.on, k.second)
			}
		}
	}
	return nil
}

func (k *kernel) Evict(_ string, addresses []netip.Prefix) (evicted []netip.Prefix, err error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, p := range addresses {
		if k.on[p] {
			delete(k.on, p)
			evicted = append(evicted, p)
			k.logf("evict %s", p)
		}
	}
	return evicted, k.failure
}

func (k *kernel) EnsureLink(spec.VirtualLink, []netip.Prefix) (int, error) { return 1, nil }

func (k *kernel) RetainLinks([]spec.VirtualLink) error { return nil }

// StandBy records only the first call for an interface on standby.
func (k *kernel) StandBy(name string) (wasUp bool, err error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.resting {
		return false, k.failure
	}
	k.logf("stand by %s", name)
	k.resting = k.failure == nil
	return true, k.failure
}

func (k *kernel) EnsureRoute(r spec.VirtualRoute) (written bool, err error) {
	return false, k.do("route", r.Destination)
}

func (k *kernel) RemoveRoutes(routes []spec.VirtualRoute) error { return k.route("no route", routes) }

func (k *kernel) RetainRoutes([]spec.VirtualRoute) error { return nil }

func (k *kernel) route(what string, routes []spec.VirtualRoute) error {
	for _, r := range routes {
		if err := k.do(what, r.Destination); err != nil {
			return err
		}
	}
	return nil
}

func (k *kernel) fail(err error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.failure = err
}

// calls returns the calls since the last time.
func (k *kernel) calls() string {
	k.mu.Lock()
	defer k.mu.Unlock()
	recorded := strings.Join(k.recorded, "\n")
	k.recorded = nil
	return recorded
}

// fakeClient is a client with a desired state that the test sets.
type fakeClient struct {
	mu       sync.Mutex
	wish     *desired
	failures int
	warnings int
	stolen   []netip.Prefix
	strays   []netip.Prefix
}

func (w *fakeClient) desiredState() *desired {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.wish
}

func (w *fakeClient) failed(error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.failures++
}

func (w *fakeClient) restored(addresses []netip.Prefix) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.stolen = append(w.stolen, addresses...)
}

func (*fakeClient) restoredRouting(routing) {}

func (w *fakeClient) evicted(addresses []netip.Prefix) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.strays = append(w.strays, addresses...)
}

func (w *fakeClient) attempted(task kernelTask, err error) {
	if err != nil {
		w.warn(task.String(), err)
	}
}

func (w *fakeClient) warn(string, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.warnings++
}

func (w *fakeClient) change(change func(*desired)) {
	w.mu.Lock()
	defer w.mu.Unlock()
	changed := *w.wish
	change(&changed)
	w.wish = &changed
}

func activate(v *desired) { v.active, v.announcements = true, v.announcements+1 }

func deactivate(v *desired) { v.active = false }

func newFakeClient(addresses ...string) *fakeClient {
	w := &fakeClient{wish: &desired{garp: announceOnce}}
	for _, a := range addresses {
		w.wish.addresses = append(w.wish.addresses, placedVIP{iface: "eth0", prefix: netip.MustParsePrefix(a)})
	}
	return w
}

// announceOnce repeats no announcement.
var announceOnce = spec.GARP{RefreshRepeat: 1, Rate: 1000}

// withReconciler runs a reconciler with a fake clock. after waits, and compares the calls to the kernel in that time.
func withReconciler(t *testing.T, k *kernel, test func(h *addressReconciler, after func(time.Duration, ...string))) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		h := reconcilerOn(k)
		go h.Run(t.Context())
		test(h, func(d time.Duration, want ...string) {
			t.Helper()
			time.Sleep(d)
			synctest.Wait()
			if diff := cmp.Diff(strings.Join(want, "\n"), k.calls()); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	})
}

func TestAddressReconciler_42_AddsAddressesBeforeAnnouncingThem(t *testing.T) {
	t.Parallel()
	k := newKernel()
	withReconciler(t, k, func(h *addressReconciler, after func(time.Duration, ...string)) {
		w := newFakeClient("192.0.2.100/24", "192.0.2.101/32")
		h.add(w)
		w.change(activate)
		h.wake()
		after(0, "add 192.0.2.100/24", "add 192.0.2.101/32", "announce [192.0.2.100 192.0.2.101]")
		after(time.Hour)
		h.wake()
		after(time.Hour)
	})
}

func TestAddressReconciler_AddsAllAddressesBeforeTheFirstAnnouncement(t *testing.T) {
	t.Parallel()
	k := newKernel()
	withReconciler(t, k, func(h *addressReconciler, after func(time.Duration, ...string)) {
		one, two := newFakeClient("192.0.2.100/32"), newFakeClient("192.0.2.101/32")
		h.add(one)
		h.add(two)
		after(0) // so that no pass starts between the two activations
		one.change(activate)
		two.change(activate)
		h.wake()
		synctest.Wait()
		var verbs []string // the clients have no order
		for call := range strings.Lines(k.calls()) {
			verbs = append(verbs, strings.Fields(call)[0])
		}
		if diff := cmp.Diff([]string{"add", "add", "announce", "announce"}, verbs); diff != "" {
			t.Errorf("(-want +got):\n%s", diff)
		}
	})
}

func TestAddressReconciler_BatchesAllClientsOfAnInterface(t *testing.T) {
	t.Parallel()
	k := newKernel()
	withReconciler(t, k, func(h *addressReconciler, _ func(time.Duration, ...string)) {
		var clients []*fakeClient
		for i := range 100 {
			clients = append(clients, newFakeClient(fmt.Sprintf("192.0.2.%d/24", i)))
			h.add(clients[i])
		}
		synctest.Wait() // no pass may see only some of the activations
		for _, w := range clients {
			w.change(activate)
		}
		h.wake()
		synctest.Wait()
		if len(k.on) != 100 || k.ensured != 1 {
			t.Errorf("%d addresses were added by %d calls", len(k.on), k.ensured)
		}
		h.verify()
		synctest.Wait()
		if k.ensured != 2 {
			t.Errorf("%d calls after everything was looked at once more", k.ensured)
		}
	})
}

func TestAddressReconciler_VirtualInterfaceStandsByWithItsAddresses(t *testing.T) {
	t.Parallel()
	k := newKernel("192.0.2.100/32")
	withReconciler(t, k, func(h *addressReconciler, after func(time.Duration, ...string)) {
		w := newFakeClient("192.0.2.100/32")
		w.wish.virtual = "eth0"
		h.add(w)
		after(0, "stand by eth0") // in case a killed process left the interface in service
		w.change(activate)
		h.wake()
		after(0, "announce [192.0.2.100]")
		w.change(deactivate)
		h.wake()
		after(0, "stand by eth0")
		w.change(activate)
		h.wake()
		after(0, "announce [192.0.2.100]")
		h.remove(w)
		after(0, "stand by eth0")
	})
}

func TestAddressReconciler_RepeatsAnnouncementsAtTheConfiguredRate(t *testing.T) {
	t.Parallel()
	k := newKernel()
	second := spec.Duration(time.Second)
	withReconciler(t, k, func(h *addressReconciler, after func(time.Duration, ...string)) {
		w := newFakeClient("192.0.2.100/24", "192.0.2.101/32", "192.0.2.102/32")
		w.change(func(v *desired) {
			v.garp = spec.GARP{Delay: second / 2, Repeat: 2, Refresh: second, RefreshRepeat: 1, Rate: 2}
		})
		h.add(w)
		w.change(activate)
		h.wake()
		after(0, "add 192.0.2.100/24", "add 192.0.2.101/32", "add 192.0.2.102/32",
			"announce [192.0.2.100 192.0.2.101 192.0.2.102]") // the first round is not paced
		after(500*time.Millisecond, "announce [192.0.2.100]")
		after(500*time.Millisecond, "announce [192.0.2.101]")
		after(500*time.Millisecond, "announce [192.0.2.102]")
		after(1500*time.Millisecond, "announce [192.0.2.100]", "announce [192.0.2.101]", "announce [192.0.2.102]")
		after(time.Second - 1)
		after(1, "announce [192.0.2.100]")
		after(time.Second, "announce [192.0.2.101]", "announce [192.0.2.102]")

		// New settings apply from the next round on, and cause none.
		w.change(func(v *desired) { v.garp.Refresh, v.garp.Rate = 10*second, 1000 })
		h.wake()
		after(0)
		after(10*time.Second, "announce [192.0.2.100 192.0.2.101 192.0.2.102]")
		w.change(func(v *desired) { v.garp.Refresh = 0 })
		h.wake()
		after(time.Hour)
	})
}

func TestAddressReconciler_StopsAnnouncingWhenNoLongerActive(t *testing.T) {
	t.Parallel()
	k := newKernel()
	withReconciler(t, k, func(h *addressReconciler, after func(time.Duration, ...string)) {
		w := newFakeClient("192.0.2.100/24", "192.0.2.101/32")
		w.change(func(v *desired) { v.garp = spec.GARP{Repeat: 1, Rate: 1} })
		h.add(w)
		w.change(activate)
		h.wake()
		after(
			0,
			"add 192.0.2.100/24",
			"add 192.0.2.101/32",
			"announce [192.0.2.100 192.0.2.101]",
			"announce [192.0.2.100]",
		)
		w.change(deactivate)
		h.wake()
		after(time.Hour, "remove 192.0.2.100/24", "remove 192.0.2.101/32")
	})
}

func TestAddressReconciler_CancelsRepeatedAnnouncementsWhenNoLongerActive(t *testing.T) {
	t.Parallel()
	k := newKernel()
	withReconciler(t, k, func(h *addressReconciler, after func(time.Duration, ...string)) {
		w := newFakeClient("192.0.2.100/24")
		h.add(w)
		w.change(activate)
		h.wake()
		after(0, "add 192.0.2.100/24", "announce [192.0.2.100]")
		w.change(deactivate)
		h.wake()
		after(0, "remove 192.0.2.100/24")
		after(time.Hour)
	})
}

func TestAddressReconciler_AnnouncesAfterARoleWasLostAndRegainedBetweenPasses(t *testing.T) {
	t.Parallel()
	k := newKernel()
	withReconciler(t, k, func(h *addressReconciler, after func(time.Duration, ...string)) {
		w := newFakeClient("192.0.2.100/24")
		h.add(w)
		w.change(activate)
		h.wake()
		after(time.Minute, "add 192.0.2.100/24", "announce [192.0.2.100]")
		w.change(deactivate)
		w.change(activate)
		h.wake()
		after(0, "announce [192.0.2.100]")
	})
}

func TestAddressReconciler_82_AddRemovesAddressesThatACrashLeft(t *testing.T) {
	t.Parallel()
	k := newKernel("192.0.2.100/24", "198.51.100.1/24")
	reconcilerOn(k).add(newFakeClient("192.0.2.100/24"))
	if diff := cmp.Diff("remove 192.0.2.100/24", k.calls()); diff != "" {
		t.Error(diff)
	}
}

func TestAddressReconciler_RetriesFailedRemovals(t *testing.T) {
	t.Parallel()
	k := newKernel("192.0.2.100/24")
	withReconciler(t, k, func(h *addressReconciler, after func(time.Duration, ...string)) {
		w := newFakeClient("192.0.2.100/24")
		k.fail(errors.New("no buffer space available"))
		h.add(w)
		after(3*addressRetry + addressRetry/2)
		if w.warnings != 4 { // once when it was added, and then every second
			t.Errorf("%d attempts, want 4", w.warnings)
		}
		k.fail(nil)
		after(addressRetry, "remove 192.0.2.100/24")
		after(time.Hour)
	})
}

func TestAddressReconciler_DropsARetryThatIsNoLongerNeeded(t *testing.T) {
	t.Parallel()
	k := newKernel("192.0.2.100/24")
	withReconciler(t, k, func(h *addressReconciler, after func(time.Duration, ...string)) {
		w := newFakeClient("192.0.2.100/24")
		k.fail(errors.New("no buffer space available"))
		h.add(w)
		k.fail(nil)
		w.change(activate)
		h.wake()
		after(0, "announce [192.0.2.100]")
		// With a retry planned, the reconciler would never be idle, and the fake clock would stand still.
		after(time.Hour)
	})
}

func TestAddressReconciler_ReportsFailedAdditionsWithoutRetryingImmediately(t *testing.T) {
	t.Parallel()
	k := newKernel()
	withReconciler(t, k, func(h *addressReconciler, after func(time.Duration, ...string)) {
		w := newFakeClient("192.0.2.100/24")
		h.add(w)
		w.change(activate)
		h.wake()
		after(0, "add 192.0.2.100/24", "announce [192.0.2.100]")
		k.fail(errors.New("no such device"))
		h.verify()
		after(time.Minute)
		if w.failures != 1 {
			t.Errorf("reported %d times in a minute, want once", w.failures)
		}
		k.fail(nil)
		h.wake()
		after(0, "announce [192.0.2.100]")
	})
}

func TestAddressReconciler_RestoresRemovedAddressesOnVerify(t *testing.T) {
	t.Parallel()
	k := newKernel()
	withReconciler(t, k, func(h *addressReconciler, after func(time.Duration, ...string)) {
		w := newFakeClient("192.0.2.100/24", "192.0.2.101/32")
		h.add(w)
		w.change(activate)
		h.wake()
		after(time.Minute, "add 192.0.2.100/24", "add 192.0.2.101/32",
			"announce [192.0.2.100 192.0.2.101]")
		h.verify()
		after(time.Minute)
		if err := k.Remove("eth0", prefixesOf(w.wish.addresses[1:])); err != nil {
			t.Error(err)
		}
		h.verify()
		after(
			time.Minute,
			"remove 192.0.2.101/32",
			"add 192.0.2.101/32",
			"announce [192.0.2.101]",
		)
		if got := fmt.Sprint(w.stolen); got != "[192.0.2.101/32]" {
			t.Errorf("restored: %s", got)
		}
	})
}

func TestAddressReconciler_RemovesReplacedAddresses(t *testing.T) {
	t.Parallel()
	k := newKernel()
	withReconciler(t, k, func(h *addressReconciler, after func(time.Duration, ...string)) {
		w := newFakeClient("192.0.2.100/24", "192.0.2.101/32")
		h.add(w)
		w.change(activate)
		h.wake()
		after(time.Minute, "add 192.0.2.100/24", "add 192.0.2.101/32",
			"announce [192.0.2.100 192.0.2.101]")
		w.change(func(v *desired) {
			v.addresses = []placedVIP{v.addresses[1], {iface: "eth0", prefix: netip.MustParsePrefix("192.0.2.102/32")}}
		})
		h.wake()
		after(0, "remove 192.0.2.100/24", "add 192.0.2.102/32", "announce [192.0.2.102]")
		if len(w.stolen) > 0 {
			t.Errorf("%v is called stolen", w.stolen)
		}
	})
}

func TestAddressReconciler_AddsRoutesAfterAddressesAndRemovesThemFirst(t *testing.T) {
	t.Parallel()
	k := newKernel()
	withReconciler(t, k, func(h *addressReconciler, after func(time.Duration, ...string)) {
		w := newFakeClient("192.0.2.100/24")
		w.change(func(v *desired) {
			v.garp.Repeat = 0
			v.addresses = append(v.addresses, placedVIP{iface: "eth1", prefix: netip.MustParsePrefix("2001:db8::1/64")})
		})
		h.add(w)
		w.change(activate)
		w.change(func(v *desired) {
			v.routes = []spec.VirtualRoute{{Destination: netip.MustParsePrefix("198.51.100.0/24"), Interface: "eth0"}}
		})
		h.wake()
		after(
			0,
			"add 192.0.2.100/24",
			"add 2001:db8::1/64",
			"route 198.51.100.0/24",
			"announce [192.0.2.100]",
			"announce [2001:db8::1]",
		)
		w.change(func(v *desired) {
			v.routes = []spec.VirtualRoute{{Destination: netip.MustParsePrefix("203.0.113.0/24"), Interface: "eth0"}}
		})
		h.wake()
		after(0, "no route 198.51.100.0/24", "route 203.0.113.0/24")
		w.change(deactivate)
		h.wake()
		after(time.Hour, "no route 203.0.113.0/24", "remove 192.0.2.100/24", "remove 2001:db8::1/64")
	})
}

func TestAddressReconciler_RestoresSecondaryAddressesWithoutReportingDrift(t *testing.T) {
	t.Parallel()
	k := newKernel()
	k.first, k.second = netip.MustParsePrefix("192.0.2.100/24"), netip.MustParsePrefix("192.0.2.101/24")
	withReconciler(t, k, func(h *addressReconciler, after func(time.Duration, ...string)) {
		w := newFakeClient("192.0.2.100/24", "192.0.2.101/24")
		h.add(w)
		w.change(activate)
		h.wake()
		after(time.Minute, "add 192.0.2.100/24", "add 192.0.2.101/24",
			"announce [192.0.2.100 192.0.2.101]")
		w.change(func(v *desired) { v.addresses = v.addresses[1:] })
		h.wake()
		after(0, "remove 192.0.2.100/24", "add 192.0.2.101/24", "announce [192.0.2.101]")
		if len(w.stolen) > 0 {
			t.Errorf("%v is called stolen", w.stolen)
		}
	})
}

func TestAddressReconciler_RemoveLeavesNoAddresses(t *testing.T) {
	t.Parallel()
	k := newKernel()
	withReconciler(t, k, func(h *addressReconciler, _ func(time.Duration, ...string)) {
		a, b := newFakeClient("192.0.2.100/24", "192.0.2.101/32"), newFakeClient("192.0.2.101/32")
		h.add(a)
		h.add(b)
		for _, w := range []*fakeClient{a, b} {
			w.change(activate)
		}
		h.wake()
		synctest.Wait()
		h.remove(a)
		synctest.Wait()
		want := map[netip.Prefix]bool{netip.MustParsePrefix("192.0.2.101/32"): true}
		if diff := cmp.Diff(
			want,
			k.on,
			equalAddrs,
			cmp.Comparer(func(a, b netip.Prefix) bool { return a == b }),
		); diff != "" {
			t.Errorf("only what another wants is on (-want +got):\n%s", diff)
		}
	})
}

func TestAddressReconciler_RemovesStrayAddressesFromABackup(t *testing.T) {
	t.Parallel()
	k := newKernel()
	withReconciler(t, k, func(h *addressReconciler, after func(time.Duration, ...string)) {
		backup, active := newFakeClient("192.0.2.100/24", "192.0.2.101/32"), newFakeClient("192.0.2.101/32")
		h.add(backup)
		h.add(active)
		active.change(activate)
		h.wake()
		after(time.Minute, "add 192.0.2.101/32", "announce [192.0.2.101]")
		k.mu.Lock()
		k.on[netip.MustParsePrefix("192.0.2.100/24")] = true
		k.mu.Unlock()
		h.wake()
		after(0) // no pass was requested
		h.verify()
		after(0, "evict 192.0.2.100/24")
		h.verify()
		after(0)
		if diff := cmp.Diff("[192.0.2.100/24] []", fmt.Sprint(backup.strays, active.strays)); diff != "" {
			t.Errorf("told of:\n%s", diff)
		}
	})
}

func TestAddressReconciler_RetriesFailedAnnouncements(t *testing.T) {
	t.Parallel()
	k := newKernel()
	k.announceErr = errors.New("cannot assign requested address")
	withReconciler(t, k, func(h *addressReconciler, after func(time.Duration, ...string)) {
		w := newFakeClient("192.0.2.100/24")
		h.add(w)
		w.change(activate)
		h.wake()
		after(0, "add 192.0.2.100/24", "announce [192.0.2.100]")
		h.verify()
		after(addressRetry - 1)
		k.mu.Lock()
		k.announceErr = nil
		k.mu.Unlock()
		after(1, "announce [192.0.2.100]")
		after(time.Hour)
	})
}

func (*fakeClient) name() string { return "web" }

// The clients of these tests have no policy rules.
func (*kernel) EnsureRule(spec.VirtualRule) (bool, error) { return false, errors.ErrUnsupported }
func (*kernel) RemoveRules([]spec.VirtualRule) error      { return nil }
func (*kernel) RetainRules([]spec.VirtualRule) error      { return nil }

func reconcilerOn(k *kernel) *addressReconciler {
	c := testConfig()
	c.Addresses, c.VirtualLinks, c.Routes, c.Rules = k, k, k, k
	return newAddressReconciler(c)
}
