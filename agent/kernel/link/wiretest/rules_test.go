package wiretest

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/link"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

func TestKernel_ChangesOnlyTheRulesThatItIsGiven(t *testing.T) {
	t.Parallel()
	h := lab.Start(t).Host(t, "d1", "192.0.2.11/24")
	k := open(t, h, &link.MemoryLedger{})
	run(t, h, "ip", "rule", "add", "priority", "100", "table", "50")
	v := spec.VRRPInstance{VirtualRules: []spec.VirtualRule{
		{Priority: 100, Table: 50, From: netip.MustParsePrefix("192.0.2.100/32"), FirewallMark: 7, InputInterface: "eth0"},
		{Priority: 100, Table: 50, From: netip.MustParsePrefix("0.0.0.0/0")},
		{Priority: 100, Table: 5000, To: netip.MustParsePrefix("2001:db8::/64"), FirewallMask: 0xf0, OutputInterface: "eth0"},
	}}
	rules := v.Rules()
	const (
		foreign = "100: from all lookup 50 "
		narrow  = "100: from 192.0.2.100 fwmark 0x7 iif eth0 lookup 50 proto 112 "
		wide    = "100: from all lookup 50 proto 112 "
		six     = "100: from all to 2001:db8::/64 fwmark 0/0xf0 oif eth0 lookup 5000 proto 112 "
	)
	check := func(err error, want string) {
		t.Helper()
		got, listErr := h.Output(t.Context(), "sh", "-c", "ip -4 rule show priority 100 && ip -6 rule show priority 100")
		if got = strings.Join(strings.Fields(got), " ") + " "; err != nil || listErr != nil || got != want {
			t.Fatalf("%v, %v:\n got %s\nwant %s", err, listErr, got, want)
		}
	}
	check(ensureAll(k.EnsureRule, rules), foreign+narrow+wide+six)
	check(ensureAll(k.EnsureRule, rules), foreign+narrow+wide+six)
	for _, r := range rules {
		if written, err := k.EnsureRule(r); written || err != nil {
			t.Errorf("the existing rule %+v: written %t, %v", r, written, err)
		}
	}
	check(k.RetainRules(rules), foreign+narrow+wide+six)
	check(k.RemoveRules(rules[1:2]), foreign+narrow+six)
	check(k.RemoveRules(rules[1:2]), foreign+narrow+six)
	check(k.RetainRules(nil), foreign)
}

func TestKernel_RouteWithoutInterfaceFollowsItsGateway(t *testing.T) {
	t.Parallel()
	h := lab.Start(t).Host(t, "d1", "192.0.2.11/24", "2001:db8::11/64")
	k := open(t, h, &link.MemoryLedger{})
	if err := h.IP(t.Context(), "link add eth1 type veth peer name far\nlink set eth1 up\nlink set far up\n"+
		"address add 10.0.0.2/24 dev eth1\naddress add 192.0.2.12/25 dev eth1\naddress add 2001:db8:1::2/64 dev eth1 nodad"); err != nil {
		t.Fatal(err)
	}
	v := spec.VRRPInstance{Interface: "eth0", VirtualRoutes: []spec.VirtualRoute{
		{Destination: netip.MustParsePrefix("198.51.100.0/24"), Via: netip.MustParseAddr("192.0.2.1")}, // on both interfaces
		{Destination: netip.MustParsePrefix("2001:db8:2::/64"), Via: netip.MustParseAddr("2001:db8:1::1")},
		{Destination: netip.MustParsePrefix("203.0.113.0/24"), Via: netip.MustParseAddr("10.0.0.1")},
	}}
	const want = "198.51.100.0/24 via 192.0.2.1 dev eth0\n2001:db8:2::/64 via 2001:db8:1::1 dev eth1 metric 1024\n" +
		"203.0.113.0/24 via 10.0.0.1 dev eth1"
	for range 2 {
		if err := ensureAll(k.EnsureRoute, v.Routes()); err != nil || ours(t, h) != want {
			t.Fatalf("%v:\n%s", err, ours(t, h))
		}
	}
	if err := k.RemoveRoutes(v.Routes()); err != nil || ours(t, h) != "" {
		t.Errorf("%v:\n%s", err, ours(t, h))
	}
}
