package wiretest

import (
	"errors"
	"net/netip"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/link"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

func TestKernel_ForeseesTheRoutesThatFail(t *testing.T) {
	t.Parallel()
	h := lab.Start(t).Host(t, "d1", "192.0.2.11/24", "2001:db8::11/64")
	k := open(t, h, &link.MemoryLedger{})
	if err := h.IP(t.Context(), "route add default via 192.0.2.1\nroute add ::/0 via 2001:db8::1"); err != nil {
		t.Fatal(err)
	}

	const none spec.RouteObstacle = -1
	for _, c := range []struct {
		destination, via, source string
		metric                   int
		want                     spec.RouteObstacle
	}{
		{"0.0.0.0/0", "192.0.2.1", "", 0, none}, // the host's route has the same effect
		{"192.0.2.0/24", "", "", 0, none},
		{"0.0.0.0/0", "192.0.2.1", "192.0.2.11", 0, spec.RouteTaken},
		{"0.0.0.0/0", "198.51.100.1", "", 5, spec.RouteGatewayOffLink},
		{"0.0.0.0/0", "192.0.2.1", "192.0.2.99", 5, spec.RouteSourceMissing},
		{"::/0", "2001:db8::2", "", 0, spec.RouteTaken},
		{"::/0", "2001:db8:1::2", "", 5, spec.RouteGatewayOffLink},
		{"::/0", "2001:db8::2", "2001:db8::99", 5, spec.RouteSourceMissing},
		{"::/0", "fe80::2", "", 1023, none},
	} {
		routes := []spec.VirtualRoute{route(c.destination, func(r *spec.VirtualRoute) {
			r.Via, _ = netip.ParseAddr(c.via)
			r.Source, _ = netip.ParseAddr(c.source)
			r.Metric = c.metric
		})}

		foreseen, observed := none, none
		for _, e := range k.RouteObstacles(routes, nil) {
			foreseen = e.Obstacle
		}
		if e, failed := errors.AsType[*spec.RouteError](ensureAll(k.EnsureRoute, routes)); failed {
			observed = e.Obstacle
		}
		if foreseen != c.want || observed != c.want {
			t.Errorf("%+v: foreseen %d, observed %d", c, foreseen, observed)
		}
	}

	vip := netip.MustParsePrefix("203.0.113.5/24")
	needsVIP := route("10.0.0.0/8", func(r *spec.VirtualRoute) { r.Via, r.Source = vip.Addr().Next(), vip.Addr() })
	if got := k.RouteObstacles([]spec.VirtualRoute{needsVIP}, []netip.Prefix{vip}); got != nil {
		t.Errorf("a route on the network of a VIP: %v", got)
	}
}

func TestKernel_RouteObstaclesFollowTheHostsRoutes(t *testing.T) {
	t.Parallel()
	h := lab.Start(t).Host(t, "d1", "192.0.2.11/24", "2001:db8::11/64")
	k := open(t, h, &link.MemoryLedger{})

	for destination, gateways := range map[string][2]string{"0.0.0.0/0": {"192.0.2.1", "192.0.2.2"}, "::/0": {"2001:db8::1", "2001:db8::2"}} {
		virtual := []spec.VirtualRoute{route(destination, func(r *spec.VirtualRoute) { r.Via = netip.MustParseAddr(gateways[1]) })}

		for _, verb := range []string{"add", "del", "add"} {
			if err := h.IP(t.Context(), "route "+verb+" "+destination+" via "+gateways[0]); err != nil {
				t.Fatal(err)
			}
			if got := k.RouteObstacles(virtual, nil); (got != nil) != (verb == "add") {
				t.Errorf("after route %s %s: %v", verb, destination, got)
			}
		}
	}
}
