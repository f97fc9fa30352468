package membgp

import (
	"log/slog"
	"net/netip"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/bgp"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

var vip = netip.MustParseAddr("203.0.113.100")

func address(n byte) netip.Addr { return netip.AddrFrom4([4]byte{192, 0, 2, n}) }

type site struct {
	Network
	t    *testing.T
	peer spec.BGPPeer
	cut  atomic.Bool
}

func inSite(t *testing.T, name string, test func(*site)) {
	t.Run(name, func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			s := &site{t: t, peer: spec.DefaultBGPPeer()}
			s.peer.Address, s.peer.RemoteAS, s.peer.LocalAS = address(50), 65000, 65001
			s.Reachable = func(_, _ string) bool { return !s.cut.Load() }
			s.Routers = []*Router{{Name: "r1", Lag: 400 * time.Millisecond, Peerings: map[netip.Addr]Peering{address(50): {
				RouterAS: 65000, DirectorAS: 65001, Neighbors: []netip.Addr{address(1), address(2)}, BFD: new(spec.DefaultBFD()),
			}}}}
			t.Cleanup(s.Close)
			test(s)
		})
	})
}

type director struct {
	*bgp.Server
	*Process
}

func (s *site) start(n byte) director {
	p := s.Start("d"+string('0'+n), func() []netip.Addr { return []netip.Addr{address(n), address(100 + n)} })
	d := director{bgp.NewServerOn(p, slog.New(slog.DiscardHandler), func() {}), p}
	s.t.Cleanup(func() { d.Stop(false) })
	s.announce(d, bgp.Route{Peers: []string{"r1"}})
	return d
}

func (s *site) announce(d director, r bgp.Route) {
	if err := d.Set(bgp.Wanted{Peers: map[string]spec.BGPPeer{"r1": s.peer}, Routes: map[netip.Addr]bgp.Route{vip: r}}); err != nil {
		s.t.Fatal(err)
	}
}

func (s *site) expectAfter(d time.Duration, want string) {
	s.t.Helper()
	time.Sleep(d)
	if got := strings.Join(s.Routers[0].NextHops(vip), " "); got != want {
		s.t.Fatalf("next hops: %q, want %q", got, want)
	}
}

func TestRoutes(t *testing.T) {
	inSite(t, "best paths", func(s *site) {
		d1, d2 := s.start(1), s.start(2)
		s.expectAfter(time.Minute, "d1 d2")
		s.announce(d1, bgp.Route{Peers: []string{"r1"}, LastResort: true})
		s.expectAfter(300*time.Millisecond, "d1 d2")
		s.expectAfter(200*time.Millisecond, "d2")
		s.announce(d2, bgp.Route{})
		s.expectAfter(time.Second, "d1")
		d1.Kill()
		s.expectAfter(time.Second, "")
		s.expectAfter(time.Minute, "")
	})
	inSite(t, "hold timer", func(s *site) {
		s.start(1)
		s.expectAfter(time.Second, "d1")
		s.cut.Store(true)
		s.expectAfter(6*time.Second, "d1")
		s.expectAfter(4*time.Second, "")
		s.cut.Store(false)
		s.expectAfter(5*time.Second, "d1")
	})
	inSite(t, "BFD", func(s *site) {
		s.peer.BFD = new(spec.DefaultBFD())
		d := s.start(1)
		s.expectAfter(time.Minute, "d1")
		s.cut.Store(true)
		s.expectAfter(1500*time.Millisecond, "")
		if got := d.Peers()["r1"]; !strings.Contains(got.Reason, "BFD received no packets") {
			s.t.Errorf("session: %+v", got)
		}
	})
	inSite(t, "graceful restart", func(s *site) {
		s.peer.GracefulRestart, s.peer.BFD = spec.Duration(30*time.Second), new(spec.DefaultBFD())
		d := s.start(1)
		s.expectAfter(time.Second, "d1")
		d.Stop(true)
		s.expectAfter(29*time.Second, "d1")
		d = s.start(1)
		for range 100 {
			s.expectAfter(50*time.Millisecond, "d1")
		}
		d.Stop(true)
		s.expectAfter(31*time.Second, "")
		d = s.start(1)
		s.expectAfter(time.Second, "d1")
		d.Stop(false)
		s.expectAfter(time.Second, "")
	})
}

func TestMistakesAreExplained(t *testing.T) {
	for reason, mistake := range map[string]func(*spec.BGPPeer){
		"no host responds":           func(v *spec.BGPPeer) { v.Address = address(99) },
		"is in AS 65000":             func(v *spec.BGPPeer) { v.RemoteAS = 65009 },
		"rejects this director's AS": func(v *spec.BGPPeer) { v.LocalAS = 65009 },
		"the same password":          func(v *spec.BGPPeer) { v.Password = "wrong" },
		"TTL security":               func(v *spec.BGPPeer) { v.TTLSecurity = true },
		"as a neighbor":              func(v *spec.BGPPeer) { v.SourceAddress = address(101) },
		"no longer an address":       func(v *spec.BGPPeer) { v.SourceAddress = address(99) },
	} {
		inSite(t, reason, func(s *site) {
			mistake(&s.peer)
			d := s.start(1)
			s.expectAfter(15*time.Second, "")
			if got := d.Peers()["r1"]; got.Established || !strings.Contains(got.Reason, reason) {
				s.t.Errorf("session: %+v", got)
			}
		})
	}
}
