package stranger

import (
	"context"
	"log/slog"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/neighbor"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

var ownMAC, otherMAC = net.HardwareAddr{2, 0, 0, 0, 0, 1}, net.HardwareAddr{2, 0, 0, 0, 0, 2}

const own, nearby, router, onLink, offLink = "192.0.2.11", "192.0.2.12", "192.0.2.1", "192.0.2.100", "198.51.100.1"

// lan has one host that replies for some addresses until it is gone.
type lan struct {
	mac       net.HardwareAddr
	addresses []string
	observer  func(neighbor.Reply)
	// desired is what the director has.
	desired atomic.Pointer[spec.Desired]

	gone                  atomic.Bool
	rounds, announcements atomic.Int32
	// lastMove is in Unix time.
	lastMove atomic.Int64
}

func (l *lan) Observe(observer func(neighbor.Reply)) { l.observer = observer }

func (l *lan) replies(addresses ...netip.Addr) (all []neighbor.Reply) {
	for _, a := range addresses {
		if slices.Contains(l.addresses, a.String()) && !l.gone.Load() {
			all = append(all, neighbor.Reply{Address: a, MAC: l.mac})
		}
	}
	return all
}

func (l *lan) Probe(_ context.Context, _ string, address netip.Addr) error {
	for _, r := range l.replies(address) {
		l.observer(r)
	}
	return nil
}

func (l *lan) Survey(_ context.Context, _ string, addresses []netip.Addr, wait time.Duration) ([]neighbor.Reply, error) {
	l.rounds.Add(1)
	defer time.Sleep(wait)
	return l.replies(addresses...), nil
}

func (*lan) Identity(string) ([]netip.Prefix, []net.HardwareAddr, error) {
	return []netip.Prefix{netip.MustParsePrefix(own + "/24")}, []net.HardwareAddr{ownMAC}, nil
}

func (*lan) Routers(string) ([]netip.Addr, error) {
	return []netip.Addr{netip.MustParseAddr(router)}, nil
}

func instanceWith(address string) spec.VRRPInstance {
	return spec.VRRPInstance{Interface: "eth0", VirtualRouterID: 51, VirtualAddresses: []netip.Prefix{netip.MustParsePrefix(address + "/24")}}
}

// watch runs a Watcher whose VIP is the host's first address.
func (l *lan) watch(t *testing.T, state spec.InstanceState) *Watcher {
	t.Helper()
	l.desired.Store(&spec.Desired{})
	w := New(Config{
		Network: l, Desired: func() spec.Desired { return *l.desired.Load() }, Changed: func() {}, Log: slog.New(slog.DiscardHandler),
		States: func() map[string]spec.InstanceState { return map[string]spec.InstanceState{"web": state} },
		Status: func(string) (s spec.VRRPInstanceStatus, _ bool) {
			s.Since = time.Unix(l.lastMove.Load(), 0)
			return s, true
		},
		Reannounce: func(string) { l.announcements.Add(1) },
	})
	w.SetInstances(map[string]spec.VRRPInstance{"web": instanceWith(l.addresses[0])})

	done := make(chan error)
	go func() { done <- w.Run(t.Context()) }()
	t.Cleanup(func() { <-done })
	synctest.Wait()
	return w
}

func TestWhichHostsAreStrangers(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		mac       net.HardwareAddr
		addresses []string
		want      int
	}{
		"host":                    {otherMAC, []string{onLink}, 1},
		"frozen partner":          {otherMAC, []string{onLink, nearby}, 1},
		"VIP in another subnet":   {otherMAC, []string{offLink}, 1},
		"router with the VIP":     {otherMAC, []string{onLink, router}, 1},
		"VIP is the gateway":      {otherMAC, []string{router}, 1},
		"own interface":           {ownMAC, []string{onLink}, 0},
		"proxy for everything":    {otherMAC, []string{onLink, own}, 0},
		"proxy for other hosts":   {otherMAC, []string{onLink, router, nearby}, 0},
		"proxy for other subnets": {otherMAC, []string{offLink, router}, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			l := &lan{mac: c.mac, addresses: c.addresses}
			w := l.watch(t, spec.InstanceActive)
			time.Sleep(10 * time.Second)
			if got := w.Warnings("web"); len(got) != c.want {
				t.Errorf("%s: %v", name, got)
			}

			l.gone.Store(c.want > 0)
			time.Sleep(4 * time.Second)
			if got := w.Warnings("web"); got != nil || int(l.announcements.Load()) != c.want {
				t.Errorf("%s: later %v, with %d announcements", name, got, l.announcements.Load())
			}

			rounds := l.rounds.Load()
			time.Sleep(time.Minute)
			if l.rounds.Load() != rounds {
				t.Errorf("%s: the rounds continue", name)
			}
		})
	}
}

func TestRightfulHolderIsNoStranger(t *testing.T) {
	t.Parallel()
	for state, overlap := range map[spec.InstanceState]time.Duration{spec.InstanceActive: 3 * time.Second, spec.InstanceBackup: time.Minute} {
		synctest.Test(t, func(t *testing.T) {
			l := &lan{mac: otherMAC, addresses: []string{onLink}}
			w := l.watch(t, state)
			_ = l.Probe(t.Context(), "eth0", netip.MustParseAddr(onLink))
			time.AfterFunc(overlap, func() { l.gone.Store(true) })

			for range 70 {
				time.Sleep(time.Second)
				if got := w.Warnings("web"); got != nil {
					t.Fatalf("%s: %v", state, got)
				}
			}
		})
	}
}

func TestRepliesDuringSeveralMovesDoNotAddUp(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		l := &lan{mac: otherMAC, addresses: []string{onLink}}
		w := l.watch(t, spec.InstanceActive)

		for range 15 {
			l.lastMove.Store(time.Now().Unix())
			time.Sleep(2 * time.Second)
			if got := w.Warnings("web"); got != nil {
				t.Fatalf("during the moves: %v", got)
			}
		}

		time.Sleep(5 * time.Second)
		if w.Warnings("web") == nil {
			t.Error("a host that still replies after the moves is not reported")
		}
	})
}

func TestPreviewWarnsOnlyOfAStranger(t *testing.T) {
	t.Parallel()
	for _, host := range []string{"stranger", "peer", "unicast peer", "partner"} {
		synctest.Test(t, func(t *testing.T) {
			w := New(Config{
				Network:       &lan{mac: otherMAC, addresses: []string{onLink, nearby}},
				HasActivePeer: func(context.Context, spec.VRRPInstance) bool { return host == "peer" },
				OnPartner:     func(context.Context, netip.Addr) bool { return host == "partner" },
			})
			v := instanceWith(onLink)
			if host == "unicast peer" {
				v.UnicastSource, v.UnicastPeers = netip.MustParseAddr(own), []netip.Addr{netip.MustParseAddr(nearby)}
			}

			if got := w.Preview(t.Context(), v); (got != nil) != (host == "stranger") {
				t.Errorf("%s: %v", host, got)
			}
		})
	}
}

func TestAdviceKeepsTheVIPOnARealServer(t *testing.T) {
	t.Parallel()
	const server, other = "192.0.2.21", "192.0.2.22"

	for name, c := range map[string]struct {
		method     spec.ForwardingMethod
		servers    []string
		identified bool
	}{
		"direct routing":        {spec.DirectRouting, []string{other, server}, true},
		"another host":          {spec.DirectRouting, []string{other}, false},
		"NAT":                   {spec.NAT, []string{server}, false},
		"directors are servers": {spec.DirectRouting, []string{own, server}, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			l := &lan{mac: otherMAC, addresses: []string{onLink, server}}
			w := l.watch(t, spec.InstanceActive)
			time.Sleep(10 * time.Second)

			// The service is created after its VIP.
			changes := []spec.Change{{Kind: spec.KindVirtualServer, Key: "web",
				Value: spec.VirtualServer{Address: netip.MustParseAddr(onLink), Port: 80, ForwardingMethod: c.method}}}
			for _, address := range c.servers {
				changes = append(changes, spec.Change{Kind: spec.KindRealServer, Key: "web/" + address + ":80", Value: spec.RealServer{Weight: 1}})
			}
			d, err := spec.Desired{}.With(changes...)
			if err != nil {
				t.Fatal(err)
			}
			l.desired.Store(&d)
			time.Sleep(3 * time.Second)

			got := w.Warnings("web")
			if len(got) != 1 {
				t.Fatalf("%s: %v", name, got)
			}
			identified := strings.HasPrefix(got[0].Message, "real server "+server) && strings.HasSuffix(got[0].Fix, spec.HideVIPsFromARP)
			if identified != c.identified || !strings.Contains(got[0].Fix, "keep") {
				t.Errorf("%s: %v", name, got)
			}
		})
	}
}
