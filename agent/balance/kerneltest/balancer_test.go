// Package kerneltest tests agent/balance against the IPVS of a real kernel. It is a separate package so that the tests
// that need no kernel can run outside the guest and under the race detector.
package kerneltest

import (
	"context"
	"log/slog"
	"net/netip"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/agent/balance"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/store"
	"github.com/lvs-director/terraform-provider-lvs/agent/support/drift"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

func TestMain(m *testing.M) { lab.Main(m, lab.NeedIPVS, lab.NeedIPVSAdm) }

// director is a host with a balancer and its persistent state.
type director struct {
	*balance.Balancer
	t      *testing.T
	host   *lab.Host
	ledger balance.Ledger
	checks *fakeChecks
	policy drift.Policy
	stop   func()
}

// resync is the interval between full comparisons.
const resync = 200 * time.Millisecond

func newDirector(t *testing.T) *director {
	t.Helper()
	return newDirectorWith(t, drift.Repair)
}

func newDirectorWith(t *testing.T, policy drift.Policy) *director {
	t.Helper()
	return startDirector(t, lab.Start(t).Host(t, "director", "192.0.2.11/24"), policy)
}

// newDirectorAt makes one of several directors of a network.
func newDirectorAt(t *testing.T, n *lab.Network, name, address string) *director {
	t.Helper()
	return startDirector(t, n.Host(t, name, address), drift.Repair)
}

func startDirector(t *testing.T, host *lab.Host, policy drift.Policy) *director {
	t.Helper()
	d := &director{
		t: t, policy: policy, host: host,
		ledger: store.LedgerOf[ipvs.ServiceKey](store.InMemory(), "services"),
		checks: &fakeChecks{results: map[string]spec.Health{}},
	}
	d.start()
	t.Cleanup(func() { d.stop() })
	return d
}

// start starts an agent's balancer; kill stops it without changing the kernel.
func (d *director) start() {
	kernel := ipvs.NewKernel(ipvs.KernelConfig{Namespace: "/run/netns/" + d.host.Namespace()})
	c := balance.Standalone(kernel, d.checks, d.ledger, slog.New(slog.DiscardHandler))
	c.DriftPolicy, c.ResyncInterval = d.policy, resync
	d.Balancer = balance.New(c)
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() {
		if err := d.Run(ctx); err != nil {
			d.t.Error(err)
		}
	})
	d.stop = sync.OnceFunc(func() {
		cancel()
		running.Wait()
		if err := kernel.Close(); err != nil {
			d.t.Error(err)
		}
	})
}

func (d *director) sync(desired spec.Desired) {
	d.t.Helper()
	d.SetDesired(desired)
	d.Trigger()
	if err := d.Sync(d.t.Context()); err != nil {
		d.t.Fatal(err)
	}
}

func (d *director) ipvsadm(line string) string {
	d.t.Helper()
	output, err := d.host.Output(d.t.Context(), append([]string{"ipvsadm"}, strings.Fields(line)...)...)
	if err != nil {
		d.t.Fatal(err)
	}
	return output
}

// wants waits until ipvsadm prints the table.
func (d *director) wants(want string) {
	d.t.Helper()
	got := d.ipvsadm("-Sn")
	for deadline := time.Now().Add(20 * time.Second); got != want && time.Now().Before(deadline); got = d.ipvsadm("-Sn") {
		time.Sleep(20 * time.Millisecond)
	}
	if diff := cmp.Diff(want, got); diff != "" {
		d.t.Errorf("ipvsadm -Sn (-want +got):\n%s", diff)
	}
}

type fakeChecks struct {
	mu      sync.Mutex
	results map[string]spec.Health
}

func (c *fakeChecks) Server(key spec.ServerKey) (spec.Health, string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.results[key.Address.String()], ""
}

func (c *fakeChecks) set(results map[string]spec.Health) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.results = results
}

const (
	first  = "192.0.2.21:80"
	second = "192.0.2.22:80"
)

func web() spec.Desired {
	check := spec.DefaultHealthCheck()
	check.TCP = &spec.TCPCheck{}
	return spec.Desired{
		VirtualServers: map[string]spec.VirtualServer{"web": {
			Address: netip.MustParseAddr("192.0.2.100"), Port: 80, Protocol: spec.TCP, Scheduler: "wrr",
			ForwardingMethod: spec.DirectRouting, HealthCheck: &check,
		}},
		RealServers: spec.Servers[spec.RealServer]{"web": {netip.MustParseAddrPort(first): {Weight: 1}, netip.MustParseAddrPort(second): {Weight: 2}}},
	}
}

// The whole life of a service, as ipvsadm sees it.
func TestTable_FollowsServicesAndHealth(t *testing.T) {
	d := newDirector(t)
	d.ipvsadm("-A -t 192.0.2.200:80 -s lc") // a foreign service
	const foreign = "-A -t 192.0.2.200:80 -s lc\n"
	const service = "-A -t 192.0.2.100:80 -s wrr\n"

	d.sync(web())
	d.wants(service + foreign)

	d.checks.set(map[string]spec.Health{first: spec.Healthy, second: spec.Healthy})
	d.Trigger()
	d.wants(service + "-a -t 192.0.2.100:80 -r 192.0.2.21:80 -g -w 1\n-a -t 192.0.2.100:80 -r 192.0.2.22:80 -g -w 2\n" + foreign)

	d.checks.set(map[string]spec.Health{first: spec.Unhealthy, second: spec.Healthy})
	d.Trigger()
	const oneDown = service + "-a -t 192.0.2.100:80 -r 192.0.2.21:80 -g -w 0\n-a -t 192.0.2.100:80 -r 192.0.2.22:80 -g -w 2\n" + foreign
	d.wants(oneDown)

	for _, externalChanges := range []string{
		"-E -t 192.0.2.100:80 -s rr -p 60",
		"-e -t 192.0.2.100:80 -r 192.0.2.22:80 -m -w 70000 -x 5 -y 2",
		"-d -t 192.0.2.100:80 -r 192.0.2.22:80",
		"-a -t 192.0.2.100:80 -r 192.0.2.99:80 -g -w 1",
		"-D -t 192.0.2.100:80",
	} {
		d.ipvsadm(externalChanges)
		d.wants(oneDown)
	}
	want := map[string]uint64{
		"scheduler": 1, "persistence": 1, "forwarding_method": 1, "weight": 1,
		"upper_threshold": 1, "lower_threshold": 1, "present": 3,
	}
	if diff := cmp.Diff(want, d.Metrics().Drift); diff != "" {
		t.Errorf("drift counted (-want +got):\n%s", diff)
	}

	d.sync(spec.Desired{})
	d.wants(foreign)
}

func TestRestart_AfterAKillWritesNothing(t *testing.T) {
	d := newDirector(t)
	d.checks.set(map[string]spec.Health{first: spec.Healthy, second: spec.Healthy})
	d.sync(web())
	d.checks.set(map[string]spec.Health{first: spec.Healthy, second: spec.Unhealthy})
	d.sync(web())
	before := d.ipvsadm("-Sn")

	d.stop()
	d.checks.set(nil)
	d.start()
	d.sync(web())
	d.checks.set(map[string]spec.Health{first: spec.Healthy, second: spec.Unhealthy})
	d.sync(web())
	if diff := cmp.Diff(before, d.ipvsadm("-Sn")); diff != "" {
		t.Errorf("ipvsadm -Sn (-before +after):\n%s", diff)
	}
	if got := d.Metrics().Writes; got != 0 {
		t.Errorf("the second life wrote %d times, want 0", got)
	}
}

func TestAdoptedService_SetUpWithIpvsadmIsEditedInPlace(t *testing.T) {
	d := newDirector(t)
	d.ipvsadm("-A -t 192.0.2.100:80 -s lc")
	d.ipvsadm("-a -t 192.0.2.100:80 -r 192.0.2.21:80 -g -w 9")
	d.sync(web()) // servers in service stay until their first result
	d.wants("-A -t 192.0.2.100:80 -s wrr\n-a -t 192.0.2.100:80 -r 192.0.2.21:80 -g -w 1\n")
	if got := d.Metrics().Writes; got != 2 {
		t.Errorf("adopting took %d writes, want 2: nothing is deleted and added again", got)
	}
}
