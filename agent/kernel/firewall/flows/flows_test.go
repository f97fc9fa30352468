package flows

import (
	"fmt"
	"net/netip"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// oneRouter is a host with 192.0.2.11 on eth0, and a default route.
type oneRouter struct{}

func (oneRouter) To(a netip.Addr) (string, netip.Addr, bool) {
	own := netip.MustParseAddr("192.0.2.11")
	return "eth0", own, a != own
}
func (oneRouter) Gateways(netip.Addr) []string        { return []string{"eth0"} }
func (oneRouter) InVRF(iface string) bool             { return iface == "red0" }
func (oneRouter) ReceivesNoTraffic(iface string) bool { return iface == "lo" }

func TestFlowsOfADirector(t *testing.T) {
	t.Parallel()
	address := netip.MustParseAddr
	vips := func(prefix string) []netip.Prefix { return []netip.Prefix{netip.MustParsePrefix(prefix)} }
	d := &Director{
		Routes: oneRouter{}, Listen: ":8443", Partners: spec.Partners{"d1": "https://192.0.2.11:8443", "d2": "https://192.0.2.12:9443", "d3": "https://d3.example:8443"},
		Desired: spec.Desired{
			VRRPInstances: map[string]spec.VRRPInstance{
				"mac":     {Interface: "eth0", VirtualRouterID: 51, VirtualMAC: true, VirtualAddresses: vips("192.0.2.100/24")},
				"unicast": {Interface: "eth1", UnicastPeers: []netip.Addr{address("198.51.100.12")}, VirtualAddresses: vips("198.51.100.100/24")},
				"vrf":     {Interface: "red0", VirtualAddresses: vips("10.0.0.1/24")},
			},
			VirtualServers: map[string]spec.VirtualServer{
				"anycast": {Address: address("203.0.113.53"), Port: 53, AdditionalPorts: []string{"5300-5399"}, Protocol: spec.UDP, ForwardingMethod: spec.NAT},
				"local":   {Address: address("198.51.100.100"), Port: 80, Protocol: spec.TCP, ForwardingMethod: spec.DirectRouting},
				"marked":  {FirewallMark: 1, Family: spec.IPv4},
				"web":     {Address: address("192.0.2.100"), Port: 80, Protocol: spec.TCP, ForwardingMethod: spec.DirectRouting},
			},
			RealServers: spec.Servers[spec.RealServer]{},
		},
	}
	d.Desired.BGPPeers = map[string]spec.BGPPeer{"far": {Address: address("203.0.113.1"), Multihop: 2, BFD: &spec.BFD{}}}
	for service, server := range map[string]string{"anycast": "192.0.2.21:53", "local": "192.0.2.11:80", "web": "192.0.2.21:80"} {
		d.Desired.RealServers.Put(spec.ServerKey{VirtualServer: service, Address: netip.MustParseAddrPort(server)}, spec.RealServer{})
	}
	var got []string
	for _, f := range d.All() {
		line := f.Object.Name + ": " + f.What
		for _, later := range f.Later {
			line += fmt.Sprintf(", %s %s", later.Packet.Path, later.Packet.State)
		}
		got = append(got, line)
	}
	macvlan := spec.VirtualLinkOf("eth0", 51, spec.IPv4).Name
	if diff := cmp.Diff([]string{
		"mac: incoming VRRP on eth0", "mac: incoming VRRP on " + macvlan,
		"unicast: incoming VRRP on eth1", "unicast: outgoing VRRP on eth1",
		"far: BGP to 203.0.113.1", "far: BGP from 203.0.113.1", "far: incoming BFD (UDP port 4784)", "far: outgoing BFD (UDP port 4784)",
		"API listener: TCP port 8443 from the director 192.0.2.12", "API listener: TCP to the director 192.0.2.12:9443",
		"anycast: udp port 53 of 203.0.113.53 on eth0, forward new",
		"anycast: udp port 5300-5399 of 203.0.113.53 on eth0, forward new",
		"local: tcp port 80 of 198.51.100.100 on eth1",
		"web: tcp port 80 of 192.0.2.100 on " + macvlan + ", input new, input invalid",
	}, got); diff != "" {
		t.Errorf("flows (-want +got):\n%s", diff)
	}
}
