package wiretest

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

func must(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// awaitRoute waits until a router's kernel has a route to a VIP that contains the text.
func awaitRoute(t *testing.T, on *lab.Host, vip, text string) {
	t.Helper()
	eventually(t, fmt.Sprintf("the route to %s has %q", vip, text), func() (bool, string) {
		route, err := on.Output(t.Context(), "ip", "-6", "route", "show", vip)
		must(t, err)
		return strings.Contains(route, text), route
	})
}

// Two routers have the same link-local address. Each has its own session, BFD and routes.
func TestLinkLocalRoutersOnTwoUplinks(t *testing.T) {
	t.Parallel()
	left, right := lab.Start(t), lab.Start(t)
	frr, bird, h := left.Host(t, "frr", "fe80::1/64"), right.Host(t, "bird", "fe80::1/64"), left.Host(t, "d1", "fe80::11/64")
	must(t, h.PlugInto(right, "eth1", lab.Prefixes(t, []string{"fe80::11/64"})...), // in addition to its automatic address
		h.IP(t.Context(), "address flush dev eth0\naddress add fe80::11/64 dev eth0 nodad"))
	r := &router{t: t, host: frr}
	var errs [2]error
	r.frr, errs[0] = frr.StartFRR(t.Context(), `
router bgp 65000
 bgp router-id 192.0.2.1
 no bgp ebgp-requires-policy
 neighbor fe80::11 remote-as 65001
 neighbor fe80::11 interface eth0
 neighbor fe80::11 bfd
 address-family ipv6 unicast
  neighbor fe80::11 activate
`, "bfdd", "bgpd")
	_, errs[1] = bird.StartBIRD(t.Context(), `
router id 192.0.2.2;
protocol device { }
protocol kernel { ipv6 { export all; }; }
protocol bfd { }
protocol bgp { local fe80::1 as 65000; neighbor fe80::11 as 65001; interface "eth0"; password "secret"; bfd on; ipv6 { import all; export none; }; }
`)
	must(t, errs[:]...)
	const both, one = "2001:db8:1::100", "2001:db8:1::101"
	const peer = `"address":"fe80::1","remote_as":65000,"local_as":65001,"bfd":{"interval":"1s"}`
	d := startDirector(t, h, `{"peers":{"left":{`+peer+`,"interface":"eth0"},
		"right":{`+peer+`,"interface":"eth1","password":"secret","source_address":"fe80::11"}}}`,
		`{"addresses":{"web":{"addresses":["`+both+`"],"peers":["left","right"]},"mail":{"addresses":["`+one+`"],"peers":["right"]}}}`)
	awaitRoute(t, bird, one, "via fe80::11 dev eth0")
	awaitRoute(t, bird, both, "via fe80::11 dev eth0")
	awaitRoute(t, frr, both, "via fe80::11 dev eth0")
	r.awaitPaths(one)
	r.awaitBFD("fe80::11")

	must(t, bird.Isolate())
	eventually(t, "only the session on eth1 is down", func() (bool, string) {
		peers := d.call("{}").Peers
		return peers["right"].State == spec.PeerDown && peers["left"].State == spec.PeerEstablished && !peers["left"].BFDDown, fmt.Sprint(peers)
	})
}

// startDistantRouter starts FRR at 192.0.2.1, and returns a host at 198.51.100.11 that is two hops away.
func startDistantRouter(t *testing.T, neighbor string) (*router, *lab.Host) {
	t.Helper()
	core, rack := lab.Start(t), lab.Start(t)
	transit, h := core.Host(t, "transit", "192.0.2.2/24"), rack.Host(t, "d1", "198.51.100.11/24")
	r := startRouter(t, core, `
router bgp 65000
 no bgp ebgp-requires-policy
 neighbor 198.51.100.11 remote-as 65001
 neighbor 198.51.100.11 update-source 192.0.2.1
 neighbor 198.51.100.11 passive
`+neighbor)
	must(t, transit.PlugInto(rack, "eth1", lab.Prefixes(t, []string{"198.51.100.1/24"})...), transit.SetSysctl("net.ipv4.ip_forward", "1"),
		h.IP(t.Context(), "route add default via 198.51.100.1"), r.host.IP(t.Context(), "route add 198.51.100.0/24 via 192.0.2.2"))
	return r, h
}

func TestMultihopSessionWithBFDAndTTLSecurity(t *testing.T) {
	t.Parallel()
	r, h := startDistantRouter(t, " neighbor 198.51.100.11 ttl-security hops 2\n neighbor 198.51.100.11 bfd\n")
	const peer = workingPeer + `,"bfd":{"interval":"1s"},"ttl_security":true`
	d := startDirector(t, h, `{"peers":{"router":{`+peer+`,"multihop":2}}}`, webAddress)
	awaitHops(t, r.host, "192.0.2.2")
	r.awaitBFD("198.51.100.11")
	d.awaitState("web", spec.AnycastAdvertised, "")

	changes := monitorRoutes(t, r.host)
	d.try(peer, "a TTL of at least 255: check that multihop")
	if text := changes.String(); strings.Contains(text, address) {
		t.Errorf("the route changed:\n%s", text)
	}
}

func TestTTLSecurityOnOneSide(t *testing.T) {
	t.Parallel()
	n := lab.Start(t)
	r := startRouter(t, n, `
router bgp 65000
 no bgp ebgp-requires-policy
 neighbor 192.0.2.11 remote-as 65001
 neighbor 192.0.2.11 ttl-security hops 1
 neighbor 192.0.2.12 remote-as 65001
 address-family ipv4 unicast
  maximum-paths 16
`)
	wanted := []string{`{"peers":{"router":{` + workingPeer + `}}}`, webAddress}
	secured := startDirector(t, n.Host(t, "d1", "192.0.2.11/24"), wanted...)
	plain := startDirector(t, n.Host(t, "d2", "192.0.2.12/24"), wanted...)
	awaitHops(t, r.host, "192.0.2.11", "192.0.2.12")
	secured.awaitState("web", spec.AnycastAdvertised, "")
	plain.awaitState("web", spec.AnycastAdvertised, "")

	changes := monitorRoutes(t, r.host)
	plain.try(workingPeer+`,"ttl_security":true`, "that it has TTL security for this neighbor")
	if text := changes.String(); strings.Contains(text, address) {
		t.Errorf("the route changed:\n%s", text)
	}
	secured.try(workingPeer+`,"ttl_security":true`, "")
	awaitHops(t, r.host, "192.0.2.11", "192.0.2.12")
}

// The router accepts the connection and sends its KEEPALIVE, but never gets the director's.
func TestOneWaySessionIsNotAdvertised(t *testing.T) {
	t.Parallel()
	r, h := startDistantRouter(t, " neighbor 198.51.100.11 ttl-security hops 1\n neighbor 198.51.100.11 disable-connected-check\n")
	d := startDirector(t, h, `{"peers":{"router":{`+workingPeer+`,"multihop":2,"hold_time":"3s"}}}`, webAddress)
	var explained time.Time
	eventually(t, "the status explains it, also after the hold time", func() (bool, string) {
		is := d.call("{}").Addresses["web"]
		if is.State == spec.AnycastAdvertised {
			t.Fatalf("the address is advertised, and the router has the paths %q", r.paths(address))
		}
		explains := strings.Contains(is.Reason, "raise the hop count of its TTL security")
		if explains && explained.IsZero() {
			explained = time.Now()
		}
		return explains && time.Since(explained) > 3*time.Second, is.Reason
	})
}
