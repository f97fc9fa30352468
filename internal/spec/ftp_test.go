package spec

import (
	"net/netip"
	"testing"
)

func TestNeedsFTPHelper(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		change func(*VirtualServer, *RealServer)
		want   bool
	}{
		"nat":              {func(*VirtualServer, *RealServer) {}, true},
		"one nat server":   {func(v *VirtualServer, s *RealServer) { v.ForwardingMethod, s.ForwardingMethod = DirectRouting, NAT }, true},
		"dr":               {func(v *VirtualServer, _ *RealServer) { v.ForwardingMethod = DirectRouting }, false},
		"persistence":      {func(v *VirtualServer, _ *RealServer) { v.Persistence = &Persistence{} }, false},
		"additional ports": {func(v *VirtualServer, _ *RealServer) { v.AdditionalPorts = []string{"30000-31000"} }, false},
		"another port":     {func(v *VirtualServer, _ *RealServer) { v.Port = 22 }, false},
		"UDP":              {func(v *VirtualServer, _ *RealServer) { v.Protocol = UDP }, false},
	} {
		v, server := VirtualServer{Protocol: TCP, Port: 21, ForwardingMethod: NAT}, RealServer{}
		test.change(&v, &server)
		if got := v.NeedsFTPHelper(map[netip.AddrPort]RealServer{netip.MustParseAddrPort("192.0.2.21:21"): server}); got != test.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}
