package keepalived

import (
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const comparedConfig = `vrrp_instance web {
 interface eth0
 virtual_router_id 5
 priority 150
 authentication {
  auth_type PASS
  auth_pass lantern
 }
 virtual_ipaddress {
  192.0.2.1/24
  192.0.2.2/24
 }
 virtual_routes {
  198.51.100.0/24 via 192.0.2.9
 }
}
virtual_server 192.0.2.1 80 {
 protocol TCP
 lvs_sched sh
 lvs_method TUN
 persistence_timeout 60
 real_server 192.0.2.3 80 {
  weight 2
 }
 real_server 192.0.2.4 80 {
  inhibit_on_failure
  TCP_CHECK {
  }
 }
 sorry_server 192.0.2.5 80
}
virtual_server 192.0.2.7 25 {
 protocol TCP
}
`

// asComparedConfig returns a host on which keepalived has applied the whole configuration.
func asComparedConfig() Machine {
	server := func(weight int) spec.RealServer {
		tunnel := spec.DefaultTunnelOptions()
		return spec.RealServer{Weight: weight, ForwardingMethod: spec.Tunnel, Tunnel: &tunnel}
	}
	web := spec.VirtualServer{
		Address: netip.MustParseAddr("192.0.2.1"), Port: 80, Protocol: spec.TCP, Scheduler: "sh",
		Persistence: &spec.Persistence{Timeout: spec.Duration(time.Minute)},
	}
	return Machine{
		Services: []KernelService{{web, map[netip.AddrPort]spec.RealServer{
			netip.MustParseAddrPort("192.0.2.3:80"): server(2), netip.MustParseAddrPort("192.0.2.4:80"): server(1),
		}}},
		Addresses: map[string][]netip.Prefix{"eth0": {netip.MustParsePrefix("192.0.2.1/24"), netip.MustParsePrefix("192.0.2.2/24")}},
		Routes: []spec.VirtualRoute{
			{Destination: netip.MustParsePrefix("198.51.100.0/24"), Via: netip.MustParseAddr("192.0.2.9"), Interface: "eth0"},
		},
		Adverts: []Advert{{
			Interface: "eth0", Source: netip.MustParseAddr("192.0.2.11"), Destination: netip.MustParseAddr("224.0.0.18"), Sent: true,
			Version: 2, RouterID: 5, Priority: 150, Interval: time.Second, Password: "lantern",
			Addresses: []netip.Addr{netip.MustParseAddr("192.0.2.1"), netip.MustParseAddr("192.0.2.2")},
		}},
	}
}

func TestEachDifferenceIsNamed(t *testing.T) {
	t.Parallel()
	first := func(m *Machine) *Advert { return &m.Adverts[0] }
	backup := func(m *Machine) {
		m.Addresses["eth0"] = nil
		m.Routes = nil
		first(m).Sent = false
	}
	servers := func(m *Machine) map[netip.AddrPort]spec.RealServer { return m.Services[0].RealServers }
	one, two := netip.MustParseAddrPort("192.0.2.3:80"), netip.MustParseAddrPort("192.0.2.4:80")
	for name, tt := range map[string]struct {
		change func(*Machine)
		// want holds substrings of the remarks. A leading ! marks a difference.
		want []string
	}{
		"nothing":        {func(*Machine) {}, nil},
		"not readable":   {func(m *Machine) { m.Services, m.Adverts = nil, nil }, nil},
		"backup":         {backup, []string{"a.conf:1: vrrp_instance web: the director is backup: 192.0.2.11 is active"}},
		"backup, unread": {func(m *Machine) { backup(m); m.Adverts = nil }, []string{"the director is backup, or the instance is in fault"}},
		"fault":          {func(m *Machine) { backup(m); m.Adverts = []Advert{} }, []string{"!no router sends adverts for it"}},
		"stops":          {func(m *Machine) { first(m).Priority = 0 }, []string{"is giving up the active role right now"}},
		"two active": {func(m *Machine) {
			other := *first(m)
			other.Sent, other.Source = false, netip.MustParseAddr("192.0.2.12")
			m.Adverts = append(m.Adverts, other)
		}, []string{"!192.0.2.12 also sends adverts"}},
		"left behind":     {func(m *Machine) { first(m).Sent = false }, []string{"!its addresses are here, and 192.0.2.11 is active"}},
		"silent":          {func(m *Machine) { m.Adverts = []Advert{} }, []string{"!no router sends adverts: keepalived exited"}},
		"address removed": {func(m *Machine) { m.Addresses["eth0"] = m.Addresses["eth0"][:1] }, []string{"!a.conf:11: 192.0.2.2/24: 192.0.2.2/24 is on no interface"}},
		"all removed":     {func(m *Machine) { clear(m.Addresses) }, []string{"!none of the addresses is here"}},
		"other length": {func(m *Machine) { m.Addresses["eth0"][0] = netip.MustParsePrefix("192.0.2.1/32") },
			[]string{"!a.conf:10: 192.0.2.1/24: 192.0.2.1/24 is present as 192.0.2.1/32"}},
		"other interface": {func(m *Machine) {
			m.Addresses["eth1"], m.Addresses["eth0"] = m.Addresses["eth0"][:1], m.Addresses["eth0"][1:]
		},
			[]string{"!192.0.2.1/24 is on eth1, and an agent puts it on eth0"}},
		"priority":      {func(m *Machine) { first(m).Priority = 9 }, []string{"!a.conf:4: priority 150: keepalived sends the priority 9"}},
		"interval":      {func(m *Machine) { first(m).Interval = 2 * time.Second }, []string{"!an advert every 2s, and an agent sends one every 1s"}},
		"version":       {func(m *Machine) { first(m).Version = 3 }, []string{"!keepalived sends version 3, and an agent sends 2"}},
		"password":      {func(m *Machine) { first(m).Password = "x" }, []string{"!keepalived sends another password, and an agent sends the file's password"}},
		"no password":   {func(m *Machine) { first(m).Password = "" }, []string{"!keepalived sends no password"}},
		"advert's list": {func(m *Machine) { first(m).Addresses = first(m).Addresses[:1] }, []string{"!a.conf:9: virtual_ipaddress: keepalived sends the addresses 192.0.2.1, and"}},
		"unicast":       {func(m *Machine) { first(m).Destination = netip.MustParseAddr("192.0.2.12") }, []string{"!keepalived sends to 192.0.2.12, and in the file it has 0 unicast peers"}},
		"another router": {func(m *Machine) {
			other := *first(m)
			other.RouterID = 6
			m.Adverts = append(m.Adverts, other)
		}, []string{"!a.conf: keepalived sends adverts on eth0 with the virtual_router_id 6: no instance of the file has it"}},
		"route removed": {func(m *Machine) { m.Routes = nil }, []string{"!a.conf:14: 198.51.100.0/24 via 192.0.2.9: the kernel does not have this keepalived route"}},
		"route elsewhere": {func(m *Machine) { m.Routes[0].Via = netip.MustParseAddr("192.0.2.8") },
			[]string{`!the kernel has the route { destination = "198.51.100.0/24", via = "192.0.2.8", interface = "eth0" }`}},
		"another route": {func(m *Machine) {
			m.Routes = append(m.Routes, spec.VirtualRoute{Destination: netip.MustParsePrefix("203.0.113.0/24"), Interface: "eth0"})
		}, []string{"!keepalived has added the route"}},
		"no service": {func(m *Machine) { m.Services = []KernelService{} }, []string{"!a.conf:17: virtual_server 192.0.2.1 80: the kernel has no service tcp:192.0.2.1:80"}},
		"service that is left out": {func(m *Machine) {
			m.Services = append(m.Services, KernelService{VirtualServer: spec.VirtualServer{Address: netip.MustParseAddr("192.0.2.7"), Port: 25, Protocol: spec.TCP}})
		}, []string{"!a.conf:32: virtual_server 192.0.2.7 25 { protocol TCP }: the kernel has the service tcp:192.0.2.7:25, and the conversion omits it: omitted: it has no real servers"}},
		"service of others": {func(m *Machine) {
			m.Services = append(m.Services, KernelService{VirtualServer: spec.VirtualServer{FirewallMark: 3, Family: spec.IPv4}})
		}, []string{"!a.conf: the kernel has the service firewall mark 3 (IPv4): it is not in the file"}},
		"scheduler":   {func(m *Machine) { m.Services[0].Scheduler = "rr" }, []string{"!a.conf:19: lvs_sched sh: the kernel has the scheduler rr"}},
		"flags":       {func(m *Machine) { m.Services[0].SchedulerFlags = []string{"sh-port"} }, []string{`!the scheduler flags ["sh-port"]`}},
		"one packet":  {func(m *Machine) { m.Services[0].OnePacket = true }, []string{"!one_packet is true in the kernel"}},
		"persistence": {func(m *Machine) { m.Services[0].Persistence = nil }, []string{"!a.conf:21: persistence_timeout 60: the kernel has the persistence none"}},
		"server gone": {func(m *Machine) { delete(servers(m), one) }, []string{"!a.conf:22: real_server 192.0.2.3 80: the kernel's service tcp:192.0.2.1:80 lacks it, and no check took it out"}},
		"server down": {func(m *Machine) { delete(servers(m), two) }, []string{"a.conf:25: real_server 192.0.2.4 80: it is down"}},
		"sorry server": {func(m *Machine) {
			clear(servers(m))
			servers(m)[netip.MustParseAddrPort("192.0.2.5:80")] = spec.RealServer{}
		},
			[]string{"a.conf:30: sorry_server 192.0.2.5 80: it is replacing the real servers"}},
		"server of others": {func(m *Machine) { servers(m)[netip.MustParseAddrPort("192.0.2.6:80")] = spec.RealServer{} }, []string{"!the kernel's service has the real server 192.0.2.6:80, which is not in the configuration"}},
		"weight":           {func(m *Machine) { r := servers(m)[one]; r.Weight = 7; servers(m)[one] = r }, []string{"!a.conf:23: weight 2: the kernel has the weight 7"}},
		"method":           {func(m *Machine) { r := servers(m)[one]; r.ForwardingMethod = spec.NAT; servers(m)[one] = r }, []string{"!the kernel has the forwarding method nat"}},
		"tunnel":           {func(m *Machine) { servers(m)[one].Tunnel.Type = spec.GRE }, []string{`!the kernel has the tunnel { type = "gre", checksum = "none" }`}},
		"threshold":        {func(m *Machine) { r := servers(m)[one]; r.UpperThreshold = 7; servers(m)[one] = r }, []string{"!the kernel has the thresholds 7 and 0"}},
	} {
		x, err := expect([]Input{{File: "a.conf"}}, [][]byte{[]byte(comparedConfig)}, nil)
		if err != nil {
			t.Fatal(err)
		}
		m := asComparedConfig()
		tt.change(&m)
		var got []string
		for _, r := range x.Compare(m).Differences {
			text := r.String()
			if r.Look {
				text = "!" + text
			}
			got = append(got, text)
		}
		matches := len(got) == len(tt.want)
		for i := 0; matches && i < len(got); i++ {
			part, differs := strings.CutPrefix(tt.want[i], "!")
			matches = strings.HasPrefix(got[i], "!") == differs && strings.Contains(got[i], part)
		}
		if !matches {
			t.Errorf("%s (-want +got):\n%s", name, cmp.Diff(tt.want, got))
		}
	}
}
