package wiretest

import (
	"fmt"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

// birdRouter is BIRD at 192.0.2.1, with a BGP protocol named d1 for the director at 192.0.2.11.
type birdRouter struct {
	t    *testing.T
	bird *lab.BIRD
}

func startBIRD(t *testing.T, n *lab.Network, protocols string) birdRouter {
	t.Helper()
	bird, err := n.Host(t, "router", "192.0.2.1/24").StartBIRD(t.Context(), "router id 192.0.2.1; protocol device { }\n"+protocols)
	must(t, err)
	return birdRouter{t, bird}
}

// await repeats a command until its output contains the text, with runs of spaces collapsed.
func (r birdRouter) await(command, text string) {
	r.t.Helper()
	eventually(r.t, fmt.Sprintf("%q prints %q", command, text), func() (bool, string) {
		output, err := r.bird.Run(r.t.Context(), command)
		must(r.t, err)
		return strings.Contains(strings.Join(strings.Fields(output), " "), text), output
	})
}

func TestReceivedRoutesAreNotKept(t *testing.T) {
	t.Parallel()
	const count = 50_000
	var routes strings.Builder
	for i := range count {
		fmt.Fprintf(&routes, "route 10.%d.%d.0/24 blackhole;\n", i/256, i%256)
	}
	n := lab.Start(t)
	r := startBIRD(t, n, `protocol static full { disabled; ipv4; `+routes.String()+` }
protocol bgp d1 { local 192.0.2.1 as 65000; neighbor 192.0.2.11 as 65001; ipv4 { import all; export all; }; }`)
	d := startDirector(t, n.Host(t, "d1", "192.0.2.11/24"), `{"peers":{"router":{`+workingPeer+`}}}`, webAddress)
	d.awaitState("web", spec.AnycastAdvertised, "")
	before := d.call(`{"heap":true}`)

	r.await("enable full", "enabled")
	eventually(t, "the director has read the routes", func() (bool, string) {
		socket, err := d.host.Output(t.Context(), "ss", "-Hnti", "state", "established")
		must(t, err)
		_, counter, _ := strings.Cut(socket, "bytes_received:")
		var received int
		_, err = fmt.Sscan(counter, &received)
		return err == nil && received > 4*count && strings.HasPrefix(socket, "0 "), socket // a /24 takes four bytes
	})
	after := d.call(`{"heap":true}`)
	t.Logf("live heap: %d bytes before, %d after", before.Heap, after.Heap)
	if after.Heap > before.Heap+4*count {
		t.Error("the heap grew by more than the size of the routes")
	}
	if !after.Peers["router"].Since.Equal(before.Peers["router"].Since) {
		t.Errorf("the session did not stay up: %+v", after.Peers["router"])
	}
}

func TestRouterWithTwoOctetASNumbers_RefreshAndShutdown(t *testing.T) {
	t.Parallel()
	n := lab.Start(t)
	r := startBIRD(t, n, `protocol bgp d1 {
  local 192.0.2.1 as 65000; neighbor 192.0.2.11 as 65001; enable as4 off; ipv4 { import all; export none; }; }`)
	d := startDirector(t, n.Host(t, "d1", "192.0.2.11/24"), `{"peers":{"router":{`+workingPeer+`}}}`, webAddress)
	r.await("show route all", "BGP.as_path: 65001 BGP.next_hop: 192.0.2.11")
	r.await("show protocols all d1", "Import updates: 1 ")
	r.await("reload in d1", "reloading")
	r.await("show protocols all d1", "Import updates: 2 ")

	r.await(`disable d1 "maintenance"`, "disabled")
	eventually(t, "the log has the router's message", func() (bool, string) {
		return strings.Contains(d.log.String(), `(the router's message: \"maintenance\")`), d.log.String()
	})
	r.await("enable d1", "enabled")
	r.await("show route all", "BGP.as_path: 65001 BGP.next_hop: 192.0.2.11")
}

// An iBGP router would discard a path that has the local AS prepended as a loop.
func TestLastResortSuitsEachPeer(t *testing.T) {
	t.Parallel()
	const vip6 = "2001:db8:1::100"
	n := lab.Start(t)
	r := startRouter(t, n, `
router bgp 65000
 no bgp ebgp-requires-policy
 neighbor 192.0.2.11 remote-as 65000
 neighbor 2001:db8::11 remote-as 4200000000
 address-family ipv6 unicast
  neighbor 2001:db8::11 activate
`)
	d := startDirector(t, n.Host(t, "d1", "192.0.2.11/24", "2001:db8::11/64"), `{"peers":{
		"inside":{"address":"192.0.2.1","remote_as":65000,"local_as":65000},
		"outside":{"address":"2001:db8::1","remote_as":65000,"local_as":4200000000}}}`,
		`{"addresses":{"web":{"addresses":["203.0.113.100","`+vip6+`"],"peers":["inside","outside"]}}}`)
	r.awaitPaths(vip6, "*2001:db8::11 4200000000")
	d.call(`{"up":false}`)
	r.awaitPaths(address, "*192.0.2.11 Local preference 0")
	r.awaitPaths(vip6, "*2001:db8::11"+strings.Repeat(" 4200000000", 4))
	d.call(`{"addresses":{}}`)
	r.awaitPaths(vip6)
}

// With this setting, FRR sends and requires the OPEN format of RFC 9072.
func TestExtendedOptionalParameters(t *testing.T) {
	t.Parallel()
	n := lab.Start(t)
	r := startRouter(t, n, `
router bgp 65000
 no bgp ebgp-requires-policy
 neighbor 192.0.2.11 remote-as 65001
 neighbor 192.0.2.11 extended-optional-parameters
`)
	d := startDirector(t, n.Host(t, "d1", "192.0.2.11/24"), `{"peers":{"router":{`+workingPeer+`}}}`, webAddress)
	awaitHops(t, r.host, "192.0.2.11")
	d.try(workingPeer+`,"router_id":"192.0.2.111"`, "")
}
