package recommended_test

import (
	"fmt"
	"net/netip"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving/recommended"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

// hostRoutes is a routing table, in the order of preference.
type hostRoutes []hostRoute

type hostRoute struct {
	network, iface string
	metric         int
}

func (h hostRoutes) find(server netip.Addr) hostRoute {
	for _, r := range h {
		if netip.MustParsePrefix(r.network).Contains(server) {
			return r
		}
	}
	return hostRoute{}
}

func (h hostRoutes) InterfaceTo(server netip.Addr) string { return h.find(server).iface }

func (h hostRoutes) RouteRank(server netip.Addr) (bits, metric int) {
	r := h.find(server)
	return netip.MustParsePrefix(r.network).Bits(), r.metric
}

func TestTheKernelsRouteLeadsToAServer(t *testing.T) {
	t.Parallel()
	const outside = `{"destination":"0.0.0.0/0","via":"192.0.2.1","interface":"eth0"`
	routes := func(list string) spec.Change { return st.Instance("vi", 100, `"virtual_routes":[`+list+`]`) }
	insideVIP := st.Instance("inside", 101, `"interface":"eth1"`, `"virtual_addresses":["10.0.0.254/24"]`)
	attached, behindRouter := hostRoutes{{"10.0.0.0/24", "eth1", 0}}, hostRoutes{{"0.0.0.0/0", "eth1", 100}}

	for name, tt := range map[string]struct {
		desired spec.Desired
		host    hostRoutes
		// want has the interfaces toward the server, and those that are bypassed.
		want string
	}{
		"no route":                    {st.State(), nil, "[] []"},
		"an attached network":         {st.State(routes(outside + "}")), attached, "[eth1] [eth0]"},
		"the network of a VIP":        {st.State(routes(outside+"}"), insideVIP), nil, "[eth1] [eth0]"},
		"a VIP beats a default route": {st.State(insideVIP), hostRoutes{{"0.0.0.0/0", "eth0", 0}}, "[eth1] []"},
		"a longer route of the host":  {st.State(insideVIP), hostRoutes{{"10.0.0.0/28", "eth2", 0}}, "[eth2] [eth1]"},
		"a longer virtual route":      {st.State(routes(`{"destination":"10.0.0.0/28","interface":"eth2"}`)), attached, "[eth2] []"},
		"a lower metric":              {st.State(routes(outside + "}")), behindRouter, "[eth0] []"},
		"a higher metric":             {st.State(routes(outside + `,"metric":200}`)), behindRouter, "[eth1] [eth0]"},
		"another table":               {st.State(routes(outside + `,"table":7}`)), behindRouter, "[eth1] [eth0]"},
		"the interface of a next hop": {st.State(routes(`{"destination":"10.0.0.0/8","via":"10.9.0.1"}`)), hostRoutes{{"10.9.0.0/24", "eth1", 0}}, "[eth1] []"},
		"a route that drops packets":  {st.State(routes(`{"destination":"0.0.0.0/0","type":"blackhole"}`)), attached, "[eth1] []"},
		"a route of the other family": {st.State(routes(`{"destination":"::/0","interface":"eth0"}`)), behindRouter, "[eth1] []"},
	} {
		r, server := recommended.RoutesOf(tt.desired, tt.host), st.Address(1).Addr()
		if got := fmt.Sprint(r.Toward(server), r.Bypassed([]netip.Addr{server})); got != tt.want {
			t.Errorf("%s: %s, want %s", name, got, tt.want)
		}
	}
}
