package bgp

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestRouteGoesToItsPeersOfTheSameFamily(t *testing.T) {
	t.Parallel()
	a := netip.MustParseAddr
	w := Wanted{
		Peers: map[string]spec.BGPPeer{"r1": {Address: a("192.0.2.1")}, "r2": {Address: a("192.0.2.2")}, "six": {Address: a("2001:db8::1")}},
		Routes: map[netip.Addr]Route{
			a("203.0.113.1"):   {Peers: []string{"r1", "r2", "six"}},
			a("203.0.113.2"):   {Peers: []string{"r2", "deleted"}},
			a("2001:db8:1::1"): {Peers: []string{"r1", "r2", "six"}},
			a("2001:db8:1::2"): {Peers: []string{"r1", "deleted"}},
		},
	}
	for peer, want := range map[string]string{"r1": "[203.0.113.1]", "r2": "[203.0.113.1 203.0.113.2]", "six": "[2001:db8:1::1]"} {
		if got := slices.SortedFunc(maps.Keys(w.byAddress().routesFor(w.Peers[peer])), netip.Addr.Compare); fmt.Sprint(got) != want {
			t.Errorf("%s gets %s, want %s", peer, got, want)
		}
	}
}
