package spec

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
)

func serviceOn(port int, additional ...string) VirtualServer {
	v := DefaultVirtualServer()
	v.Address, v.Port, v.AdditionalPorts, v.ForwardingMethod = netip.MustParseAddr("192.0.2.100"), port, additional, NAT
	return v
}

func TestAdditionalPortsAndSourceNATRejectWhatCannotWork(t *testing.T) {
	t.Parallel()
	source := func(address string) *SourceNAT { return &SourceNAT{Address: netip.MustParseAddr(address)} }
	cases := map[string]func(*VirtualServer){
		"443 overlaps 400-500":    func(v *VirtualServer) { v.AdditionalPorts = []string{"400-500", "443"} },
		"65 entries are too many": func(v *VirtualServer) { v.AdditionalPorts = slices.Repeat([]string{"1"}, 65) },
		"port 0 already means":    func(v *VirtualServer) { v.AdditionalPorts, v.Port, v.Persistence = []string{"1"}, 0, &Persistence{} },
		"your firewall rules":     func(v *VirtualServer) { v.AdditionalPorts, v.FirewallMark = []string{"1"}, 7 },
		"bypass the director":     func(v *VirtualServer) { v.SourceNAT, v.ForwardingMethod = &SourceNAT{}, Tunnel },
		"with one_packet":         func(v *VirtualServer) { v.SourceNAT, v.OnePacket, v.Protocol = &SourceNAT{}, true, UDP },
		"sctp carries":            func(v *VirtualServer) { v.SourceNAT, v.Protocol = &SourceNAT{}, SCTP },
		"an address and ports":    func(v *VirtualServer) { v.SourceNAT, v.FirewallMark = &SourceNAT{}, 7 },
		"is not IPv4":             func(v *VirtualServer) { v.SourceNAT = source("2001:db8::1") },
		"cannot route to":         func(v *VirtualServer) { v.SourceNAT = source("169.254.0.1") },
		"needs nat for all": func(v *VirtualServer) {
			v.SourceNAT, v.SorryServer = &SourceNAT{}, &SorryServer{Address: netip.MustParseAddr("192.0.2.9"), Port: 80, ForwardingMethod: DirectRouting}
		},
	}
	for _, text := range []string{"", "0", "65536", "1-65536", "9-8", "8-8", "08", "+8", " 8", "8-", "-8", "1-2-3", "80,443", "1:2", "http"} {
		cases[fmt.Sprintf("%q is not a port", text)] = func(v *VirtualServer) { v.AdditionalPorts = []string{text} }
	}
	for want, change := range cases {
		v := serviceOn(80)
		change(&v)
		if errs := v.Validate(); !slices.ContainsFunc(errs, func(e FieldError) bool { return strings.Contains(e.Detail, want) }) {
			t.Errorf("want %s, got %v", want, errs)
		}
	}
	v := serviceOn(80, "1-100", "65535")
	if v.SourceNAT = source("192.0.2.99"); v.Validate() != nil {
		t.Errorf("a valid service has errors: %v", v.Validate())
	}
}

// Directors of different versions have to agree on a mark, or they do not count each other's connections.
func TestTheMarkDependsOnlyOnTheEndpoint(t *testing.T) {
	t.Parallel()
	const want = 0xb75f3828
	for _, v := range []VirtualServer{serviceOn(21, "443"), serviceOn(21, "1-1000", "30000")} {
		if v.Mark() != want {
			t.Errorf("%v has the mark %#x, want %#x", v.AdditionalPorts, v.Mark(), uint32(want))
		}
	}
}

func TestEachPortHasOneOwner(t *testing.T) {
	t.Parallel()
	d := Desired{VirtualServers: map[string]VirtualServer{"ftp": serviceOn(21, "30000-31000"), "web": serviceOn(80), "rest": serviceOn(0)}}
	marked := VirtualServer{FirewallMark: int64(new(serviceOn(21, "22")).Mark()), Family: IPv4}
	for _, c := range []struct {
		v    VirtualServer
		want string
	}{
		{serviceOn(21), `port 21 of 192.0.2.100 also belongs to virtual server "ftp"`},
		{serviceOn(31000), "port 31000 of"},
		{serviceOn(1, "29000-32000"), "port 30000-31000 of"},
		{serviceOn(1, "80"), `also belongs to virtual server "web"`},
		{marked, "has the same firewall mark"},
		{serviceOn(1, "22-79", "31001"), ""},
	} {
		if got := d.FitVirtualServer("new", c.v).Conflicts; (c.want == "") != (got == nil) || got != nil && !strings.Contains(got[0].Detail, c.want) {
			t.Errorf("%d and %v: got %v, want %s", c.v.Port, c.v.AdditionalPorts, got, c.want)
		}
	}
	for port, want := range map[uint16]string{21: "ftp", 30000: "ftp", 31000: "ftp", 31001: "rest", 80: "web"} {
		if got, _ := d.IndexServices().Find(TCP, netip.AddrPortFrom(serviceOn(0).Address, port)); got != want {
			t.Errorf("port %d belongs to %q, want %s", port, got, want)
		}
	}
}

func TestTheSourceAddressHasToMoveWithTheVIP(t *testing.T) {
	t.Parallel()
	instance := func(group string, addresses ...string) (v VRRPInstance) {
		for _, address := range addresses {
			v.VirtualAddresses = append(v.VirtualAddresses, netip.MustParsePrefix(address+"/24"))
		}
		v.SyncGroup = group
		return v
	}
	d := Desired{VRRPInstances: map[string]VRRPInstance{
		"outside": instance("all", "192.0.2.100", "192.0.2.99"), "inside": instance("all", "10.0.0.1"), "other": instance("", "10.0.0.2"),
	}}
	for address, separate := range map[string]bool{"192.0.2.100": false, "192.0.2.99": false, "10.0.0.1": false, "10.0.0.2": true, "10.0.0.3": true} {
		v := serviceOn(80)
		v.SourceNAT = &SourceNAT{Address: netip.MustParseAddr(address)}
		if got := d.SourceSeparation(&v); (got != "") != separate {
			t.Errorf("%s: %q", address, got)
		}
	}
}
