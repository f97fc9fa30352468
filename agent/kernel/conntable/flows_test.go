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

func TestProbeTemplatesAreOnlyThoseOfDirectorsOnOneServer(t *testing.T) {
	const anyPort = "TCP C000020C 0000 C0000264 0050 0A000001 0000 NONE LOCAL 300\n"
	server := spec.ServerKey{VirtualServer: "web", Address: netip.MustParseAddrPort("10.0.0.1:80")}
	witness := map[netip.Addr]bool{netip.MustParseAddr("192.0.2.12"): true}

	for name, c := range map[string]struct {
		table, other string
		want         uint64
	}{
		"the witness's":              {"TCP C000020C 0000 C0000264 0050 0A000001 0050 NONE LOCAL 300\n", "10.0.0.1:81", 1},
		"a program on the witness":   {"TCP C000020C 0000 C0000264 0050 0A000001 0050 ASSURED LOCAL 300\n", "10.0.0.2:80", 0},
		"a connection":               {"TCP C000020C C352 C0000264 0050 0A000001 0050 FIN_WAIT LOCAL 100\n", "10.0.0.2:80", 0},
		"a client's":                 {"TCP CB007101 0000 C0000264 0050 0A000001 0050 NONE LOCAL 300\n", "10.0.0.2:80", 0},
		"of another service":         {"TCP C000020C 0000 C0000264 01BB 0A000001 0050 NONE LOCAL 300\n", "10.0.0.2:80", 0},
		"on another host":            {"TCP C000020C 0000 C0000264 0050 0A000002 0050 NONE LOCAL 300\n", "10.0.0.2:80", 0},
		"on another port":            {"TCP C000020C 0000 C0000264 0050 0A000001 0051 NONE LOCAL 300\n", "10.0.0.1:81", 0},
		"without a port":             {anyPort, "10.0.0.2:80", 1},
		"without a port, one of two": {anyPort, "10.0.0.1:81", 0},
	} {
		d := spec.Desired{
			VirtualServers: map[string]spec.VirtualServer{"web": {Address: netip.MustParseAddr("192.0.2.100"), Port: 80, Protocol: spec.TCP}},
			RealServers:    spec.Servers[spec.RealServer]{"web": {server.Address: {}, netip.MustParseAddrPort(c.other): {}}},
		}
		if n := ProbeTemplates(Parse(strings.NewReader(c.table)), d, server, witness); n != c.want {
			t.Errorf("%s: %d templates, want %d", name, n, c.want)
		}
	}
}
