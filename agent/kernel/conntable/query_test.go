package conntable

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestQueryFiltersAndNamesConnections(t *testing.T) {
	const table = `Pro FromIP FPrt ToIP TPrt DestIP DPrt State Origin Expires
TCP C6336401 C350 C0000264 0050 0A000001 0050 ESTABLISHED LOCAL 899
TCP C6336402 C351 C0000264 0050 0A000002 0050 FIN_WAIT SYNC 100
TCP C6336400 0000 C0000264 0050 0A000001 0050 ASSURED LOCAL 300
UDP CB007101 C352 C0000265 0035 0A000003 0035 UDP LOCAL 30
`
	d := spec.Desired{
		VirtualServers: map[string]spec.VirtualServer{
			"web": {Address: netip.MustParseAddr("192.0.2.100"), Port: 80, Protocol: spec.TCP}, "marked": {FirewallMark: 1},
		},
		RealServers: spec.Servers[spec.RealServer]{"marked": {netip.MustParseAddrPort("10.0.0.3:0"): {}}},
	}
	for filter, want := range map[spec.ConnectionFilter]string{
		{Client: "198.51.100.2"}:                          "web 10.0.0.2:80;",
		{Client: "198.51.100.0/24", State: "established"}: "web 10.0.0.1:80;",
		{RealServer: "10.0.0.1:80", State: "template"}:    "web 10.0.0.1:80;",
		{VirtualServer: "marked"}:                         "marked 10.0.0.3:53;",
		{VirtualServer: "web"}:                            "web 10.0.0.1:80;web 10.0.0.2:80;truncated",
		{Client: "host.example"}:                          "error",
		{State: "open"}:                                   "error",
		{VirtualServer: "www"}:                            "error",
	} {
		filter.Limit = 2
		found, err := Query(t.Context(), Parse(strings.NewReader(table)), d, filter)
		got := ""
		for _, c := range found.Connections {
			got += fmt.Sprintf("%s %s;", c.VirtualServer, c.RealServer)
		}
		if found.Truncated {
			got += "truncated"
		}
		if err != nil {
			got = "error"
		}
		if got != want {
			t.Errorf("%+v: %q, %v; want %q", filter, got, err, want)
		}
	}
}

func TestQueryNamesTheTemplatesOfMarks(t *testing.T) {
	withPorts := func(vip string) spec.VirtualServer {
		return spec.VirtualServer{Address: netip.MustParseAddr(vip), Port: 80, Protocol: spec.TCP, AdditionalPorts: []string{"443"}}
	}
	web, web6 := withPorts("192.0.2.100"), withPorts("2001:db8::100")
	shared := map[netip.AddrPort]spec.RealServer{netip.MustParseAddrPort("10.0.0.1:0"): {}}
	d := spec.Desired{
		VirtualServers: map[string]spec.VirtualServer{"web": web, "web6": web6, "seven": {FirewallMark: 7}, "eight": {FirewallMark: 8}},
		RealServers:    spec.Servers[spec.RealServer]{"web": shared, "seven": shared, "eight": shared},
	}
	table := fmt.Sprintf(`IP  C6336401 0000 %08X 0000 0A000001 0000 ASSURED LOCAL 300
TCP C6336401 C350 C0000264 01BB 0A000001 01BB ESTABLISHED LOCAL 899
IP  C6336402 0000 00000007 0000 0A000001 0000 ASSURED LOCAL 300
IP  C6336403 0000 00000009 0000 0A000001 0000 ASSURED LOCAL 300
IP  2001:db8::1 0000 %04x:%04x:: 0000 2001:db8::21 0000 ASSURED LOCAL 300
`, web.Mark(), web6.Mark()>>16, web6.Mark()&0xffff)

	for filter, want := range map[spec.ConnectionFilter]string{
		{VirtualServer: "web"}:   "web 192.0.2.100:0 0;web 192.0.2.100:443 0;",
		{VirtualServer: "web6"}:  "web6 [2001:db8::100]:0 0;",
		{VirtualServer: "seven"}: "seven 0.0.0.0:0 7;",
		{VirtualServer: "eight"}: "",
		{Client: "198.51.100.3"}: " 0.0.0.0:0 9;",
	} {
		filter.Limit = 10
		found, err := Query(t.Context(), Parse(strings.NewReader(table)), d, filter)
		got := ""
		for _, c := range found.Connections {
			got += fmt.Sprintf("%s %s %d;", c.VirtualServer, c.Virtual, c.FirewallMark)
		}
		if err != nil || got != want {
			t.Errorf("%+v: %q, %v; want %q", filter, got, err, want)
		}
	}
}

func TestQueryFindsEachSCTPState(t *testing.T) {
	kernelNames := []string{
		"NONE", "INIT1", "INIT", "C-SENT", "C-REPLIED", "C-WAIT", "COOKIE", "C-ECHOED", "ESTABLISHED", "S-SENT", "S-RECEIVED",
		"S-ACK-SENT", "REJECTED", "CLOSED",
	}
	var table strings.Builder
	for _, state := range kernelNames {
		fmt.Fprintf(&table, "SCTP C6336401 C350 C0000264 0050 0A000001 0050 %-11s LOCAL       60\n", state)
	}

	for _, state := range kernelNames {
		filter := spec.ConnectionFilter{State: strings.ToLower(state), Limit: len(kernelNames)}
		found, err := Query(t.Context(), Parse(strings.NewReader(table.String())), spec.Desired{}, filter)
		if err != nil || len(found.Connections) != 1 || found.Connections[0].State != state {
			t.Errorf("%s: found %+v, %v", state, found.Connections, err)
		}
	}
}
