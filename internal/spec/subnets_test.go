package spec

import (
	"net/netip"
	"slices"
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

func TestReturnRouteWarnings(t *testing.T) {
	state := func(v VirtualServer, server string) Desired {
		d := Desired{VirtualServers: map[string]VirtualServer{"web": v}}
		d.RealServers = map[string]map[netip.AddrPort]RealServer{"web": {netip.MustParseAddrPort(server): {}}}
		return d
	}
	subnets := func() []netip.Prefix {
		return append(hostSubnets(), netip.MustParsePrefix("10.0.0.11/24"), netip.MustParsePrefix("2001:db8::11/64"))
	}
	const inside, flat, far = "10.0.0.21:80", "192.0.2.21:80", "198.51.100.21:80"
	vip := netip.MustParseAddr("192.0.2.100")
	nat, translated := VirtualServer{Address: vip, ForwardingMethod: NAT}, VirtualServer{Address: vip, ForwardingMethod: NAT, SourceNAT: &SourceNAT{}}
	nat6 := VirtualServer{Address: netip.MustParseAddr("2001:db8::100"), ForwardingMethod: NAT}

	for name, c := range map[string]struct {
		before, after Desired
		want          []WarningCode
	}{
		"behind a router":       {state(nat, inside), state(nat, far), []WarningCode{WarningNATServerRouted}},
		"source NAT is removed": {state(translated, far), state(nat, far), []WarningCode{WarningNATServerRouted}},
		"as before":             {before: state(nat, far), after: state(nat, far)},
		"on another subnet":     {after: state(nat, inside)},
		"source NAT":            {after: state(translated, far)},
		"tunnel":                {after: state(VirtualServer{ForwardingMethod: Tunnel}, far)},

		"one-armed":                 {after: state(nat, flat), want: []WarningCode{WarningNATOneArmed}},
		"one-armed IPv6":            {after: state(nat6, "[2001:db8::21]:80"), want: []WarningCode{WarningNATOneArmed}},
		"one-armed as before":       {before: state(nat, "192.0.2.22:80"), after: state(nat, flat)},
		"one-armed with source NAT": {after: state(translated, flat)},
		"the director itself":       {after: state(nat, "192.0.2.11:80")},
	} {
		var got []WarningCode
		for _, w := range c.after.ReturnRouteWarnings(c.before, "web", subnets) {
			got = append(got, w.Code)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestLeftSubnetWarnings(t *testing.T) {
	subnets := func(iface string) []netip.Prefix {
		return map[string][]netip.Prefix{
			"eth0": append(hostSubnets(), netip.MustParsePrefix("2001:db8::11/64")),
			"eth1": hostSubnets(),
			"sync": {netip.MustParsePrefix("10.9.0.1/30")},
		}[iface]
	}

	for name, test := range map[string]struct {
		vip, from, to, option string
		want                  int
	}{
		"host address":     {"192.0.2.100/32", "eth0", "sync", "", 1},
		"with a prefix":    {"192.0.2.100/24", "eth0", "sync", "", 1},
		"IPv6":             {"2001:db8::1/128", "eth0", "eth1", "", 1},
		"to no address":    {"192.0.2.100/32", "eth0", "bare", "", 1},
		"by its options":   {"192.0.2.100/32", "eth0", "eth0", "sync", 1},
		"only the adverts": {"192.0.2.100/32", "eth0", "sync", "eth0", 0},
		"same subnet":      {"192.0.2.100/32", "eth0", "eth1", "", 0},
		"corrected":        {"192.0.2.100/32", "sync", "eth0", "", 0},
		"routed":           {"203.0.113.1/32", "eth0", "sync", "", 0},
		"link-local":       {"fe80::1/64", "eth0", "sync", "", 0},
	} {
		vip := netip.MustParsePrefix(test.vip)
		v := VRRPInstance{Interface: test.from, VirtualAddresses: []netip.Prefix{vip}}
		running := Desired{VRRPInstances: map[string]VRRPInstance{"vi": v}}

		v.Interface, v.AddressOptions = test.to, map[netip.Prefix]AddressOptions{vip: {Interface: test.option}}
		if got := running.LeftSubnetWarnings(v, subnets); len(got) != test.want {
			t.Errorf("%s: %v", name, got)
		}
	}
}
