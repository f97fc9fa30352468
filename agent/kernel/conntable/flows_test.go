package conntable

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestFlowsAreTheUDPEntriesOfOneServer(t *testing.T) {
	const flow = "UDP CB007101 C352 C0000265 01BB 0A000001 01BB UDP LOCAL 30\n"
	const others = `TCP CB007101 C352 C0000265 01BB 0A000001 01BB FIN_WAIT LOCAL 100
UDP CB007101 C352 C0000265 01BB 0A000002 01BB UDP LOCAL 30
UDP CB007101 C352 C0000264 0035 0A000001 0035 UDP LOCAL 30
`
	server := spec.ServerKey{VirtualServer: "marked", Address: netip.MustParseAddrPort("10.0.0.1:0")}
	d := spec.Desired{
		VirtualServers: map[string]spec.VirtualServer{
			"dns": {Address: netip.MustParseAddr("192.0.2.100"), Port: 53, Protocol: spec.UDP}, "marked": {FirewallMark: 1},
		},
		RealServers: spec.Servers[spec.RealServer]{"marked": {server.Address: {}}},
	}

	for name, c := range map[string]struct {
		table string
		want  uint64
		known bool
	}{
		"a flow":     {others + flow, 1, true},
		"none":       {others, 0, true},
		"unreadable": {"", 0, false},
		"too large":  {strings.Repeat(flow, maxFlowScan+1), 0, false},
	} {
		if n, known := Flows(Parse(strings.NewReader(c.table)), d, server); n != c.want || known != c.known {
			t.Errorf("%s: %d, %t", name, n, known)
		}
	}
}

func TestTemplatesOfSomeClientsOnOneServer(t *testing.T) {
	const table = `TCP C000020C 0000 C0000264 0050 0A000001 0050 ASSURED LOCAL 300
TCP C000020C C352 C0000264 0050 0A000001 0050 FIN_WAIT LOCAL 100
TCP CB007101 0000 C0000264 0050 0A000001 0050 ASSURED LOCAL 300
TCP C000020C 0000 C0000264 01BB 0A000001 01BB ASSURED LOCAL 300
TCP C000020C 0000 C0000264 0050 0A000002 0050 ASSURED LOCAL 300
`
	server := spec.ServerKey{VirtualServer: "web", Address: netip.MustParseAddrPort("10.0.0.1:80")}
	d := spec.Desired{VirtualServers: map[string]spec.VirtualServer{"web": {Address: netip.MustParseAddr("192.0.2.100"), Port: 80, Protocol: spec.TCP}}}

	if n := TemplatesOf(Parse(strings.NewReader(table)), d, server, map[netip.Addr]bool{netip.MustParseAddr("192.0.2.12"): true}); n != 1 {
		t.Errorf("%d templates, want the first one", n)
	}
}
