package wiretest

import (
	"fmt"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

func hasPrefix(text, prefix string) bool { return strings.HasPrefix(text, prefix) }

// The reason for a failed session explains where to fix it.
func TestSessionFailuresAreExplained(t *testing.T) {
	t.Parallel()
	n := lab.Start(t)
	startRouter(t, n, `
router bgp 65000
 bgp router-id 192.0.2.1
 no bgp ebgp-requires-policy
 neighbor 192.0.2.11 remote-as 65009
 neighbor 192.0.2.12 remote-as 65001
 neighbor 192.0.2.13 remote-as 65001
 neighbor 192.0.2.13 password right
 neighbor 192.0.2.14 remote-as 65001
 neighbor 192.0.2.14 password right
 neighbor 192.0.2.16 remote-as 65001
 neighbor 192.0.2.17 remote-as 65001
 neighbor 192.0.2.18 remote-as 65001
 neighbor 192.0.2.24 remote-as 65001
 address-family ipv4 unicast
  no neighbor 192.0.2.16 activate
  neighbor 192.0.2.17 maximum-prefix 1
 address-family ipv6 unicast
  neighbor 192.0.2.16 activate
`)
	const (
		web  = `{"addresses":{"web":{"addresses":["203.0.113.100"],"peers":["router"]}}}`
		web6 = `{"addresses":{"web":{"addresses":["2001:db8:1::100"],"peers":["router"]}}}`
		four = `{"addresses":{"a":{"addresses":["203.0.113.1"],"peers":["router"],"communities":["65000:1"]},
			"b":{"addresses":["203.0.113.2"],"peers":["router"],"communities":["65000:2"]},
			"c":{"addresses":["203.0.113.3"],"peers":["router"],"communities":["65000:3"]},
			"web":{"addresses":["203.0.113.100"],"peers":["router"]}}}`
	)
	for _, tt := range []struct{ name, at, peer, addresses, state, reason string }{
		{"local_as", "11", `"address":"192.0.2.1","remote_as":65000`, web, spec.PeerDown, "192.0.2.1 rejects this director's AS 65001: fix local_as, or"},
		{"remote_as", "12", `"address":"192.0.2.1","remote_as":65008`, web, spec.PeerDown, "192.0.2.1 is in AS 65000, and remote_as is 65008: fix remote_as"},
		{"password", "13", `"address":"192.0.2.1","remote_as":65000,"password":"wrong"`, web, spec.PeerDown, "192.0.2.1 does not respond on TCP port 179: check that it has the same password"},
		{"no-password", "14", `"address":"192.0.2.1","remote_as":65000`, web, spec.PeerDown, "192.0.2.1 does not respond on TCP port 179: check that it requires no password"},
		{"no-neighbor", "15", `"address":"192.0.2.1","remote_as":65000`, web, spec.PeerDown, "192.0.2.1 closes the connection immediately: it needs 192.0.2.15 as a neighbor in AS 65001, activated for IPv4"},
		{"family", "16", `"address":"192.0.2.1","remote_as":65000`, web, spec.PeerDown, "192.0.2.1 accepts no IPv4 routes from this director: activate the neighbor for IPv4"},
		{"limit", "17", `"address":"192.0.2.1","remote_as":65000`, four, spec.PeerDown, "192.0.2.1 accepts no more routes from this director: raise the neighbor's prefix limit"},
		{"no-bfd", "18", `"address":"192.0.2.1","remote_as":65000,"bfd":{}`, web, spec.PeerEstablished, "BFD is down, so a link failure is detected late: check that 192.0.2.1 has BFD"},
		{"absent", "19", `"address":"192.0.2.2","remote_as":65000`, web, spec.PeerDown, "no host responds at 192.0.2.2: check that"},
		{"no-daemon", "20", `"address":"192.0.2.15","remote_as":65000`, web, spec.PeerDown, "192.0.2.15 refuses TCP port 179: check that BGP is running and listening there"},
		{"elsewhere", "21", `"address":"198.51.100.1","remote_as":65000`, web, spec.PeerDown, "this director has no route to 198.51.100.1: fix the address"},
		{"no-zone", "22", `"address":"fe80::1","remote_as":65000`, web6, spec.PeerDown, "fe80::1 is link-local: set interface"},
		{"no-interface", "23", `"address":"fe80::1","interface":"eth9","remote_as":65000`, web6, spec.PeerDown, `this director has no interface "eth9"`},
		{"ttl", "24", `"address":"192.0.2.1","remote_as":65000,"ttl_security":true`, web, spec.PeerDown, "no BGP message from 192.0.2.1 arrives with a TTL of at least 255"},
	} {
		h := n.Host(t, tt.name, "192.0.2."+tt.at+"/24")
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			d := startDirector(t, h, fmt.Sprintf(`{"peers":{"router":{%s,"local_as":65001}}}`, tt.peer), tt.addresses)
			eventually(t, fmt.Sprintf("the peer is %s: %s…", tt.state, tt.reason), func() (bool, string) {
				is := d.call("{}").Peers["router"]
				return is.State == tt.state && hasPrefix(is.Reason, tt.reason), fmt.Sprintf("%+v", is)
			})
			if tt.state == spec.PeerDown {
				d.awaitState("web", spec.AnycastNoPeer, "BGP peer router: "+tt.reason)
			}
		})
	}
}
