package spec

import (
	"net/netip"
	"testing"
)

func TestRequireVIP(t *testing.T) {
	t.Parallel()
	vip := netip.MustParseAddr("192.0.2.100")
	gre := TunnelOptions{Type: GRE, Checksum: NoChecksum}
	for name, test := range map[string]struct {
		change  func(*VirtualServer, *RealServer)
		path    VIPPath
		pointer string
	}{
		"dr":                 {change: func(*VirtualServer, *RealServer) {}, path: VIPPath{VIP: vip, Port: 80}},
		"udp":                {change: func(v *VirtualServer, _ *RealServer) { v.Protocol = UDP }, path: VIPPath{VIP: vip}},
		"follow":             {change: func(v *VirtualServer, _ *RealServer) { v.Follow = "web" }, path: VIPPath{VIP: vip}},
		"not required":       {change: func(v *VirtualServer, _ *RealServer) { v.HealthCheck.RequireVIP = nil }},
		"inherited with nat": {change: func(_ *VirtualServer, s *RealServer) { s.ForwardingMethod = NAT }},
		"the server's tunnel": {
			change: func(_ *VirtualServer, s *RealServer) { s.ForwardingMethod, s.Tunnel = Tunnel, &gre },
			path:   VIPPath{VIP: vip, Port: 80, Tunnel: gre},
		},
		"nat service": {change: func(v *VirtualServer, _ *RealServer) { v.ForwardingMethod = NAT }, pointer: requireVIPPointer},
		"nat server": {
			change:  func(v *VirtualServer, s *RealServer) { s.ForwardingMethod, s.HealthCheck = NAT, v.HealthCheck },
			pointer: requireVIPPointer,
		},
		"firewall mark": {
			change: func(v *VirtualServer, _ *RealServer) {
				v.Address, v.Port, v.FirewallMark, v.Family = netip.Addr{}, 0, 7, IPv4
			},
			pointer: requireVIPPointer,
		},
		"other family": {
			change: func(v *VirtualServer, _ *RealServer) {
				v.Address, v.ForwardingMethod = netip.MustParseAddr("2001:db8::100"), Tunnel
			},
			pointer: "/address",
		},
	} {
		v, server, check := DefaultVirtualServer(), DefaultRealServer(), DefaultHealthCheck()
		check.Ping, check.RequireVIP = &PingCheck{}, new(true)
		v.Address, v.Port, v.ForwardingMethod, v.HealthCheck = vip, 80, DirectRouting, &check
		test.change(&v, &server)
		pointer := ""
		if errs := append(v.Validate(), v.Admit(netip.MustParseAddrPort("192.0.2.21:80"), server)...); len(errs) > 0 {
			pointer = errs[0].Pointer
		}
		if path := v.VIPPath(server); pointer != test.pointer || pointer == "" && path != test.path {
			t.Errorf("%s: error at %q, path %+v; want %q, %+v", name, pointer, path, test.pointer, test.path)
		}
	}
}
