package wiretest

import (
	"fmt"
	"syscall"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

// The router learns each address and its attributes from the configured peers: over IPv4 with a password, over IPv6, and
// with iBGP. An unreachable peer does not affect the others.
func TestRouterLearnsAddresses(t *testing.T) {
	t.Parallel()
	n := lab.Start(t)
	r := startRouter(t, n, `
router bgp 65000
 bgp router-id 192.0.2.1
 no bgp ebgp-requires-policy
 neighbor 192.0.2.11 remote-as 65001
 neighbor 192.0.2.11 password manual
 neighbor 2001:db8::11 remote-as 65001
 neighbor 192.0.2.12 remote-as 65000
 address-family ipv6 unicast
  neighbor 2001:db8::11 activate
`)
	outside := startDirector(t, n.Host(t, "outside", "192.0.2.11/24", "2001:db8::11/64"), `{"peers":{
		"router":{"address":"192.0.2.1","remote_as":65000,"local_as":65001,"password":"manual"},
		"router6":{"address":"2001:db8::1","remote_as":65000,"local_as":65001},
		"absent":{"address":"192.0.2.2","remote_as":65000,"local_as":65001}}}`,
		`{"addresses":{
		"web":{"addresses":["203.0.113.100","2001:db8:1::100"],"peers":["router","router6","absent"],"communities":["65000:100","65000:7"]},
		"deaf":{"addresses":["203.0.113.101"],"peers":["absent"]}}}`)
	inside := startDirector(t, n.Host(t, "inside", "192.0.2.12/24"),
		`{"peers":{"router":{"address":"192.0.2.1","remote_as":65000,"local_as":65000}}}`,
		`{"addresses":{"mail":{"addresses":["203.0.113.25"],"peers":["router"]}}}`)
	r.awaitPaths(address, "*192.0.2.11 65001 65000:7 65000:100")
	r.awaitPaths("2001:db8:1::100", "*2001:db8::11 65001 65000:7 65000:100")
	r.awaitPaths("203.0.113.25", "*192.0.2.12 Local preference 100")
	r.awaitPaths("203.0.113.101")
	outside.awaitState("web", spec.AnycastAdvertised, "")
	outside.awaitState("deaf", spec.AnycastNoPeer, "BGP peer absent: no host responds at 192.0.2.2")

	inside.call(`{"up":false}`)
	r.awaitPaths("203.0.113.25", "*192.0.2.12 Local preference 0")
	inside.call(`{"addresses":{"mail":{"addresses":["203.0.113.25"],"peers":["router"],"on_failure":"withdraw"}}}`)
	r.awaitPaths("203.0.113.25")
	inside.call(`{"up":true}`)
	r.awaitPaths("203.0.113.25", "*192.0.2.12 Local preference 100")
}

// awaitState waits until an address is in a state, with a reason that has the given prefix.
func (d *director) awaitState(name string, state spec.AnycastState, reason string) {
	d.t.Helper()
	eventually(d.t, fmt.Sprintf("%s is %s on %s", name, state, d.host.Name()), func() (bool, string) {
		is := d.call("{}").Addresses[name]
		return is.State == state && hasPrefix(is.Reason, reason), fmt.Sprintf("%+v", is)
	})
}

// A director that cannot serve is used when no other one is left.
func TestLastResortIsUsedWhenTheBetterPathGoes(t *testing.T) {
	t.Parallel()
	n := lab.Start(t)
	r := startRouter(t, n, `
router bgp 65000
 no bgp ebgp-requires-policy
 neighbor 192.0.2.11 remote-as 65001
 neighbor 192.0.2.12 remote-as 65001
 address-family ipv4 unicast
  maximum-paths 16
`)
	wanted := []string{`{"peers":{"router":{"address":"192.0.2.1","remote_as":65000,"local_as":65001}}}`,
		`{"addresses":{"web":{"addresses":["203.0.113.100"],"peers":["router"],"withdraw_delay":"0s"}}}`}
	ill := startDirector(t, n.Host(t, "d1", "192.0.2.11/24"), wanted...)
	well := startDirector(t, n.Host(t, "d2", "192.0.2.12/24"), wanted...)
	awaitHops(t, r.host, "192.0.2.11", "192.0.2.12")
	ill.call(`{"up":false}`)
	awaitHops(t, r.host, "192.0.2.12")
	well.end(syscall.SIGTERM)
	awaitHops(t, r.host, "192.0.2.11")
	r.awaitPaths(address, "*192.0.2.11 65001 65001 65001 65001")
	ill.call(`{"up":true}`)
	r.awaitPaths(address, "*192.0.2.11 65001")
}
