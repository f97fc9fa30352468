package spec

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestLoopWarning(t *testing.T) {
	t.Parallel()
	addresses := func(texts ...string) (all []netip.Prefix) {
		for _, text := range texts {
			all = append(all, netip.MustParsePrefix(text))
		}
		return all
	}
	interfaces := map[string]NetworkInterface{
		"lo":   {Addresses: addresses("127.0.0.1/8", "192.0.2.100/32", "::1/128")},
		"eth0": {Addresses: addresses("192.0.2.11/24", "192.0.2.100/24", "fe80::1/64")},
	}
	state := func(change func(*VirtualServer, *RealServer)) Desired {
		v := VirtualServer{Address: netip.MustParseAddr("192.0.2.100"), Port: 80, ForwardingMethod: DirectRouting}
		server := RealServer{Weight: 1}
		change(&v, &server)
		return Desired{
			VRRPInstances:  map[string]VRRPInstance{"outside": {Interface: "eth0", VirtualAddresses: addresses("192.0.2.100/24")}},
			VirtualServers: map[string]VirtualServer{"web": v},
			RealServers: Servers[RealServer]{"web": {
				netip.MustParseAddrPort("192.0.2.11:80"): server, netip.MustParseAddrPort("192.0.2.12:80"): server,
			}},
		}
	}
	const warning = `real server 192.0.2.11:80 is this director itself: while another director is active, this one ` +
		`balances forwarded connections a second time, and some of them loop; set follow = "outside" on the virtual server`
	for name, tt := range map[string]struct {
		change func(*VirtualServer, *RealServer)
		want   string
	}{
		"direct routing":    {func(*VirtualServer, *RealServer) {}, warning},
		"server by tunnel":  {func(v *VirtualServer, s *RealServer) { v.ForwardingMethod, s.ForwardingMethod = NAT, Tunnel }, warning},
		"firewall mark":     {func(v *VirtualServer, _ *RealServer) { v.Address, v.FirewallMark = netip.Addr{}, 5 }, warning},
		"nat":               {func(v *VirtualServer, _ *RealServer) { v.ForwardingMethod = NAT }, ""},
		"it follows":        {func(v *VirtualServer, _ *RealServer) { v.Follow = "outside" }, ""},
		"no other director": {func(v *VirtualServer, _ *RealServer) { v.Address = netip.MustParseAddr("192.0.2.200") }, ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d := state(tt.change)
			if diff := cmp.Diff(tt.want, strings.Join(d.LoopWarnings("web", d.OwnAddresses(interfaces)).Strings(), "\n")); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}
