package wiretest

import (
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

// A router whose adverts are dropped may be active, too.
func TestKeepalived_24_WarnsOfARouterWhoseAdvertsAreDropped(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		interop
		warning string
	}{
		"global address first": {interop{inIPv6, 3, "advert_int 0.1", six + "\n\t\tfe80::33/64", six, ""}, "address ("},
		"hop limit of unicast": {interop{all(inIPv6, unicast("2001:db8::11", "2001:db8::12")), 3,
			"advert_int 0.1\n\tunicast_src_ip 2001:db8::12\n\tunicast_peer {\n\t\t2001:db8::11\n\t}", "fe80::33/64\n\t\t" + six, six, ""}, "ttl ("},
		"multicast for unicast": {interop{all(asRFC5798, unicast("192.0.2.11", "192.0.2.12")), 3, "advert_int 0.1", four, four, ""}, "destination ("},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			n := lab.Start(t)
			peer := n.Host(t, "peer", "192.0.2.12/24", "2001:db8::12/64")
			d := startDirector(t, n.Host(t, "d1", "192.0.2.11/24", "2001:db8::11/64"))
			d.set(tt.instance(100))
			has(t, d, spec.InstanceActive)
			_ = tt.keepalived(t, peer, 200)
			d.warns(tt.warning)
		})
	}
}
