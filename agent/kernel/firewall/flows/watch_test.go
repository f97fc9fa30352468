package flows

import (
	"net/netip"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/firewall"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestWatchReportsWhatConnectionsNeed(t *testing.T) {
	t.Parallel()
	const (
		stateful = "-A INPUT -m conntrack --ctstate INVALID -j DROP\n-A FORWARD -m conntrack --ctstate INVALID -j DROP\n"
		filter   = "the firewall (iptables, table filter, chain "
		closed   = filter + "INPUT) drops tcp port 80 of 192.0.2.100 on eth0, so clients cannot connect"
		hang     = filter + "FORWARD) drops the responses of its nat servers, so connections hang"
	)
	type variant struct {
		method          spec.ForwardingMethod
		tracks, untrack bool
		ports           []string
	}
	dr, nat := variant{method: spec.DirectRouting}, variant{method: spec.NAT}
	for name, c := range map[string]struct {
		rules string
		variant
		want Drop
	}{
		"another port is closed":     {"-A INPUT -p tcp --dport 81 -j DROP\n", dr, Drop{}},
		"the port is closed":         {"-A INPUT -p tcp --dport 80 -j DROP\n", dr, Drop{closed, true}},
		"one of two ports is closed": {"-A INPUT -p tcp --dport 80 -j DROP\n", variant{method: spec.DirectRouting, ports: []string{"443"}}, Drop{closed, false}},
		"open to some clients":       {"-A INPUT -s 203.0.113.0/24 -j ACCEPT\n-A INPUT -j DROP\n", dr, Drop{}},
		"dr needs no forwarding":     {"-A FORWARD -j DROP\n", dr, Drop{}},
		"nat does":                   {"-A FORWARD -j DROP\n", nat, Drop{hang, true}},
		"one server is cut off":      {"-A FORWARD -s 192.0.2.22 -j DROP\n", nat, Drop{hang + " for 1 of 2 real servers", false}},
		"a dropped FIN is no outage": {stateful, dr, Drop{}},
		"nat without conntrack":      {stateful, nat, Drop{hang, true}},
		"nat with conntrack":         {stateful, variant{method: spec.NAT, tracks: true}, Drop{}},
		"dr with conntrack":          {stateful, variant{method: spec.DirectRouting, tracks: true, untrack: true}, Drop{}},
		"dr with conntrack, no table": {stateful, variant{method: spec.DirectRouting, tracks: true}, Drop{
			filter + "INPUT) drops the packets that follow a client's SYN, which conntrack = true makes invalid, so connections hang", true,
		}},
	} {
		rules := firewall.FromIptables("*filter\n:INPUT ACCEPT [0:0]\n:FORWARD ACCEPT [0:0]\n" + c.rules)
		rules.AgentUntracks = c.untrack
		w := Watch{Rules: func() *firewall.Host { return rules }, Host: func() (Director, error) { return Director{Routes: oneRouter{}}, nil }}
		service := Service{
			Name:    "web",
			Spec:    spec.VirtualServer{Address: netip.MustParseAddr("192.0.2.100"), Port: 80, AdditionalPorts: c.ports, Protocol: spec.TCP, ForwardingMethod: c.method},
			Servers: map[netip.AddrPort]spec.RealServer{netip.MustParseAddrPort("192.0.2.21:80"): {}, netip.MustParseAddrPort("192.0.2.22:80"): {}},
		}
		if got := w.Check(Director{Tracks: c.tracks}, service); got != c.want {
			t.Errorf("%s:\n got %+v\nwant %+v", name, got, c.want)
		}
		rules = firewall.FromIptables("*filter\n:OUTPUT DROP [0:0]\n")
		if got := w.Check(Director{Tracks: c.tracks}, service); got != (Drop{}) {
			t.Errorf("%s: with other rules, still %+v", name, got)
		}
	}
}

func TestSCTPResponsesAreAFlowButNoVerdict(t *testing.T) {
	t.Parallel()
	rules := firewall.FromIptables("*filter\n:FORWARD ACCEPT [0:0]\n-A FORWARD -p sctp -j DROP\n")
	d := Director{Routes: oneRouter{}}
	service := Service{
		Spec:    spec.VirtualServer{Address: netip.MustParseAddr("192.0.2.100"), Port: 3868, Protocol: spec.SCTP, ForwardingMethod: spec.NAT},
		Servers: map[netip.AddrPort]spec.RealServer{netip.MustParseAddrPort("192.0.2.21:3868"): {}},
	}

	if later := d.serviceFlows(service)[0].Later; len(later) != 1 || len(rules.Blocks(later[0].Packet)) == 0 {
		t.Errorf("the rule blocks none of %+v", later)
	}

	w := Watch{Rules: func() *firewall.Host { return rules }, Host: func() (Director, error) { return d, nil }}
	if got := w.Check(Director{}, service); got != (Drop{}) {
		t.Errorf("the verdict is %+v", got)
	}
}

func TestConntrackIsNeededOnlyWhereItHelps(t *testing.T) {
	t.Parallel()
	const stateful = "-A FORWARD -m conntrack --ctstate ESTABLISHED -j ACCEPT\n-A FORWARD -j DROP\n"
	service := Service{
		Spec:    spec.VirtualServer{Address: netip.MustParseAddr("192.0.2.100"), Port: 80, Protocol: spec.TCP, ForwardingMethod: spec.NAT},
		Servers: map[netip.AddrPort]spec.RealServer{netip.MustParseAddrPort("192.0.2.21:80"): {}},
	}

	for text, want := range map[string]bool{
		stateful:                        true,
		stateful + "-A INPUT -j DROP\n": true,
		"-A FORWARD -j DROP\n":          false,
		"-A FORWARD -s 192.0.2.21 -j ACCEPT\n" + stateful:   false,
		"-A INPUT -m conntrack --ctstate INVALID -j DROP\n": false,
	} {
		rules := firewall.FromIptables("*filter\n:INPUT ACCEPT [0:0]\n:FORWARD ACCEPT [0:0]\n" + text)
		w := Watch{Rules: func() *firewall.Host { return rules }, Host: func() (Director, error) { return Director{Routes: oneRouter{}}, nil }}

		if got := w.NeedsConntrack(Director{Tracks: true}, service); got != want {
			t.Errorf("%t for:\n%s", got, text)
		}
	}
}
