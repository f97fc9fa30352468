package wiretest

import (
	"fmt"
	"log/slog"
	"maps"
	"math/rand/v2"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/vishvananda/netns"

	"github.com/lvs-director/terraform-provider-lvs/agent/balance/ruleset"
	"github.com/lvs-director/terraform-provider-lvs/agent/support/drift"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

func TestMain(m *testing.M) { lab.Main(m, lab.NeedRoot) }

var vip, vip6 = netip.MustParseAddr("192.0.2.100"), netip.MustParseAddr("2001:db8::100")

// everyKind has a service for each list of the tables, in both families.
func everyKind() map[string]spec.VirtualServer {
	all := map[string]spec.VirtualServer{}
	for _, address := range []netip.Addr{vip, vip6} {
		for name, v := range map[string]spec.VirtualServer{
			"dr":       {Port: 80, ForwardingMethod: spec.DirectRouting},
			"any":      {ForwardingMethod: spec.Tunnel},
			"nat":      {Port: 81, ForwardingMethod: spec.NAT},
			"source":   {Port: 82, ForwardingMethod: spec.NAT, SourceNAT: &spec.SourceNAT{}},
			"source2":  {Port: 83, ForwardingMethod: spec.NAT, SourceNAT: &spec.SourceNAT{}},
			"ports":    {Port: 21, ForwardingMethod: spec.DirectRouting, AdditionalPorts: []string{"443", "30000-31000"}},
			"combined": {Port: 5000, ForwardingMethod: spec.NAT, AdditionalPorts: []string{"5000-65535"}, SourceNAT: &spec.SourceNAT{Address: address.Next()}, Protocol: spec.UDP},
		} {
			if v.Address = address; v.Protocol == "" {
				v.Protocol = spec.TCP
			}
			all[name+"-"+string(spec.FamilyOf(address))] = v
		}
	}
	all["marked"] = spec.VirtualServer{FirewallMark: 7, Family: spec.IPv4, ForwardingMethod: spec.DirectRouting}
	return all
}

type host struct {
	*lab.Host
	t testing.TB
}

func newHost(t testing.TB) host {
	t.Helper()
	return hostOn(t, lab.Start(t), "192.0.2.11/24")
}

func hostOn(t testing.TB, network *lab.Network, addresses ...string) host {
	t.Helper()
	h := host{network.Host(t, "d1", addresses...), t}
	if _, err := h.Output(t.Context(), "nft", "add table ip probe; delete table ip probe"); err != nil {
		testmark.Unavailable(t, "nft, and root on a kernel with nftables for IP")
	}
	return h
}

func (h host) nft(commands string) string {
	h.t.Helper()
	output, err := h.Output(h.t.Context(), "nft", commands)
	if err != nil {
		h.t.Fatal(err)
	}
	return output
}

// words lists the ruleset without the order of its elements and tables.
func (h host) words() []string {
	h.t.Helper()
	return slices.Sorted(slices.Values(strings.Fields(strings.ReplaceAll(h.nft("list ruleset"), ",", " "))))
}

func (h host) open(options ...func(*ruleset.Config)) *ruleset.Reconciler {
	h.t.Helper()
	namespace, err := netns.GetFromName(h.Namespace())
	if err != nil {
		h.t.Fatal(err)
	}
	c := ruleset.Standalone(slog.New(slog.DiscardHandler))
	c.Namespace, c.ResyncInterval = int(namespace), time.Hour
	for _, option := range options {
		option(&c)
	}
	r := ruleset.New(c)
	h.t.Cleanup(func() {
		r.Close()
		_ = namespace.Close()
	})
	return r
}

func set(t testing.TB, r *ruleset.Reconciler, services map[string]spec.VirtualServer, changed ...string) {
	t.Helper()
	if err := r.Set(spec.Desired{VirtualServers: services}, changed...); err != nil {
		t.Fatal(err)
	}
}

func tracking() bool { return true }

func TestEditsLeaveWhatAFreshStartWrites(t *testing.T) {
	t.Parallel()
	h, all := newHost(t), everyKind()
	r, dice := h.open(func(c *ruleset.Config) { c.Tracking = tracking }), rand.New(rand.NewPCG(1, 2))
	services, names := map[string]spec.VirtualServer{}, slices.Sorted(maps.Keys(all))
	for step := range 100 {
		name := names[dice.IntN(len(names))]
		if _, has := services[name]; has {
			delete(services, name)
		} else {
			services[name] = all[name]
		}
		set(t, r, services, name)
		restarted := h.open(func(c *ruleset.Config) { c.Tracking = tracking })
		if set(t, restarted, services); restarted.Metrics().Writes > 0 {
			t.Fatalf("step %d, %s: a restart rewrites the tables of %v", step, name, slices.Sorted(maps.Keys(services)))
		}
		restarted.Close()
	}
	h.nft("add table ip other")
	if err := r.Release(); err != nil || h.nft("list ruleset") != "table ip other {\n}\n" {
		t.Errorf("Release returned %v, and left:\n%s", err, h.nft("list ruleset"))
	}
}

// Many hosts save their firewall with nft list ruleset, and would boot without one if that did not load.
func TestASavedRulesetLoads(t *testing.T) {
	t.Parallel()
	h := newHost(t)
	set(t, h.open(), everyKind())
	saved := h.nft("list ruleset")
	ports, combined := everyKind()["ports-ipv4"], everyKind()["combined-ipv4"]
	for _, want := range []string{
		fmt.Sprintf("192.0.2.100 . 30000-31000 : %#x", ports.Mark()), fmt.Sprintf("%#x : 192.0.2.101", combined.Mark()),
		"2001:db8::100 . 444-29999", "{ 0x00000007 }",
	} {
		if !strings.Contains(saved, want) {
			t.Errorf("the ruleset lacks %q:\n%s", want, saved)
		}
	}
	want := h.words()
	h.nft("flush ruleset\n" + saved)
	if diff := cmp.Diff(want, h.words()); diff != "" {
		t.Errorf("the ruleset has changed (-saved +loaded):\n%s", diff)
	}
}

func TestDirectServicesGetATableOnlyWithConntrack(t *testing.T) {
	t.Parallel()
	h, services := newHost(t), map[string]spec.VirtualServer{"dr": everyKind()["dr-ipv4"]}
	if set(t, h.open(), services); h.nft("list ruleset") != "" {
		t.Errorf("without conntrack:\n%s", h.nft("list ruleset"))
	}
	set(t, h.open(func(c *ruleset.Config) { c.Tracking = tracking }), services)
	if got := h.nft("list ruleset"); !strings.Contains(got, "@direct notrack") || strings.Contains(got, " ct ") || strings.Contains(got, "snat") {
		t.Errorf("want only notrack, because other rules would start connection tracking:\n%s", got)
	}
}

func TestDriftIsRepairedOrReported(t *testing.T) {
	t.Parallel()
	for _, change := range []string{
		"flush ruleset",
		"flush chain ip lvs-services translate",
		"insert rule ip lvs-services classify drop",
		"chain ip lvs-services classify { policy drop; }",
		"add table ip lvs-services { flags dormant; }",
		"delete element ip lvs-services marks { 192.0.2.100 . tcp . 82 }",
		"flush map ip lvs-services sources",
	} {
		for _, policy := range []drift.Policy{drift.Repair, drift.Report} {
			t.Run(fmt.Sprint(policy, " ", change), func(t *testing.T) {
				t.Parallel()
				h := newHost(t)
				r := h.open(func(c *ruleset.Config) { c.DriftPolicy = policy })
				set(t, r, everyKind())
				lab.Background(t, r.Run)
				want := h.words()
				h.nft(change)
				lab.Eventually(t, "the change is noticed", func() bool { return r.Metrics().Drift["source_nat"] > 0 })
				if policy == drift.Report {
					lab.Eventually(t, "the service is reported", func() bool {
						return r.Problem("source-ipv4") != "" && slices.ContainsFunc(r.Drift(), func(d spec.Drift) bool { return d.Name == "source-ipv4" })
					})
					if r.Problem("dr-ipv4") != "" || slices.Equal(h.words(), want) {
						t.Errorf("the change was undone, or a service without the attributes has the problem %q", r.Problem("dr-ipv4"))
					}
					set(t, r, everyKind(), "source-ipv4")
				}
				lab.Eventually(t, "the tables are as before", func() bool { return cmp.Equal(h.words(), want) && r.Problem("source-ipv4") == "" && r.Drift() == nil })
			})
		}
	}
}

func TestOneOf5000ServicesChangesInPlace(t *testing.T) {
	t.Parallel()
	h, services := newHost(t), map[string]spec.VirtualServer{}
	for port := 1; port <= 5000; port++ {
		services[fmt.Sprint(port)] = spec.VirtualServer{Address: vip6, Protocol: spec.TCP, Port: port, ForwardingMethod: spec.NAT, SourceNAT: &spec.SourceNAT{}}
	}
	r := h.open()
	set(t, r, services)
	handle := func() string {
		output, _ := h.Output(t.Context(), "nft", "--handle", "--terse", "list table ip6 lvs-services")
		return output
	}
	before := handle()
	services["7"].SourceNAT.Address = vip6.Next()
	set(t, r, services, "7")
	if !strings.Contains(h.nft("list map ip6 lvs-services sources"), "2001:db8::101") || handle() != before || before == "" {
		t.Errorf("the change is missing, or has replaced the table:\n%s\n%s", before, handle())
	}
}
