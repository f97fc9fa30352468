package bgp

import (
	"net/netip"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestRouteIsTaggedForItsPeersOfTheSameFamily(t *testing.T) {
	t.Parallel()
	a := netip.MustParseAddr
	peers := map[string]spec.BGPPeer{"r1": {Address: a("192.0.2.1")}, "r2": {Address: a("192.0.2.2")}, "six": {Address: a("2001:db8::1")}}
	tags := routerTags{a("192.0.2.1"), a("192.0.2.2"), a("2001:db8::1")}
	for address, tt := range map[string]struct{ peers, want []string }{
		"203.0.113.1":   {[]string{"r1", "r2", "six"}, []string{"0:0:0", "0:0:1"}},
		"203.0.113.2":   {[]string{"r2", "deleted"}, []string{"0:0:1"}},
		"2001:db8:1::1": {[]string{"r1", "r2", "six"}, []string{"0:0:2"}},
		"2001:db8:1::2": {[]string{"r1", "deleted"}, nil},
	} {
		var got []string
		for _, tag := range tags.of(a(address), Route{Peers: tt.peers}, peers) {
			got = append(got, tag.String())
		}
		if diff := cmp.Diff(tt.want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", address, diff)
		}
	}
}
