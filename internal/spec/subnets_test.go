package spec

import (
	"net/netip"
	"testing"
)

func hostSubnets() []netip.Prefix {
	return []netip.Prefix{netip.MustParsePrefix("192.0.2.11/24"), netip.MustParsePrefix("fe80::11/64")}
}

func TestOffSubnetWarnings(t *testing.T) {
	subnets := func(string) []netip.Prefix { return hostSubnets() }
	for vip, want := range map[string]int{"192.0.2.100/24": 0, "192.0.2.100/32": 0, "fe80::1/64": 0, "192.0.3.100/24": 1, "2001:db8::1/64": 1} {
		v := VRRPInstance{Interface: "eth0", VirtualAddresses: []netip.Prefix{netip.MustParsePrefix(vip)}}
		if got := (Desired{}).OffSubnetWarnings(v, subnets); len(got) != want {
			t.Errorf("%s: %v", vip, got)
		}

		running := Desired{VRRPInstances: map[string]VRRPInstance{"vi": v}}
		if got := running.OffSubnetWarnings(v, subnets); got != nil {
			t.Errorf("%s is not new: %v", vip, got)
		}
	}
}

func TestRoutedNATWarnings(t *testing.T) {
	state := func(v VirtualServer, server string) Desired {
		d := Desired{VirtualServers: map[string]VirtualServer{"web": v}}
		d.RealServers = map[string]map[netip.AddrPort]RealServer{"web": {netip.MustParseAddrPort(server): {}}}
		return d
	}
	const near, far = "192.0.2.21:80", "198.51.100.21:80"
	nat, translated := VirtualServer{ForwardingMethod: NAT}, VirtualServer{ForwardingMethod: NAT, SourceNAT: &SourceNAT{}}

	for name, c := range map[string]struct {
		before, after Desired
		want          int
	}{
		"behind a router":       {state(nat, near), state(nat, far), 1},
		"source NAT is removed": {state(translated, far), state(nat, far), 1},
		"as before":             {state(nat, far), state(nat, far), 0},
		"on the subnet":         {after: state(nat, near)},
		"source NAT":            {after: state(translated, far)},
		"tunnel":                {after: state(VirtualServer{ForwardingMethod: Tunnel}, far)},
	} {
		if got := c.after.RoutedNATWarnings(c.before, "web", hostSubnets); len(got) != c.want {
			t.Errorf("%s: %v", name, got)
		}
	}
}
