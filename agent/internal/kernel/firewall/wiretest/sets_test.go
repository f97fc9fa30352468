package wiretest

import (
	"context"
	"fmt"
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/agent/internal/kernel/firewall"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

func TestMain(m *testing.M) { lab.Main(m, lab.NeedRoot) }

// Every list of addresses contains member, and none contains stranger.
const member, stranger = "100.64.0.1", "198.51.100.7"

// addresses returns the elements of a set, with gaps so that nft merges none.
func addresses(count int) string {
	all := make([]string, count)
	for i := range all {
		all[i] = fmt.Sprintf("100.%d.%d.%d", 64+i/25000, i/100%250, i%100*2+1)
	}
	return "{ " + strings.Join(all, ", ") + " }"
}

// host is a network namespace with a firewall.
type host struct {
	*lab.Host
	t *testing.T
	// runs and listed count the executions of nft, and the bytes of their output.
	runs, listed int
}

func hostWith(t *testing.T, rules string) *host {
	t.Helper()
	h := &host{Host: lab.Start(t).Host(t, "d1", "192.0.2.11/24"), t: t}
	if _, err := h.Output(t.Context(), "nft", "add table inet probe; delete table inet probe"); err != nil {
		testmark.Unavailable(t, "nft, and root on a kernel with nftables for IP")
	}

	file := filepath.Join(t.TempDir(), "rules.nft")
	if err := os.WriteFile(file, []byte(rules), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := h.Output(t.Context(), "nft", "-f", file); err != nil {
		t.Fatal(err)
	}
	return h
}

func (h *host) run(ctx context.Context, program string, arguments ...string) ([]byte, error) {
	if program != "nft" {
		return nil, fs.ErrNotExist
	}

	output, err := h.Output(ctx, append([]string{program}, arguments...)...)
	h.runs++
	h.listed += len(output)
	return []byte(output), err
}

func (h *host) read(depth firewall.Depth) (rules *firewall.Host) {
	h.t.Helper()
	err := h.Do(func() (err error) {
		rules, err = firewall.Read(h.t.Context(), h.run, depth)
		return err
	})
	if err != nil {
		h.t.Fatal(err)
	}
	return rules
}

func syn(client string, port uint16) firewall.Packet {
	return firewall.Packet{
		Path: firewall.Input, In: "eth0", Protocol: firewall.TCP, Flags: firewall.SYN, State: firewall.New,
		From: firewall.At(netip.MustParseAddr(client), firewall.Ports{}),
		To:   firewall.At(netip.MustParseAddr("192.0.2.100"), firewall.Port(port)),
	}
}

func filter(declarations, rules string) string {
	return "table inet filter {\n" + declarations + "\nchain input {\ntype filter hook input priority 0;\n" + rules + "\n}\n}\n"
}

// A certain drop can move a VIP. So the agent must not find one in a set that it has not read, whichever way a rule uses it.
func TestLargeSetMakesNoDropCertain(t *testing.T) {
	t.Parallel()
	const passes, mayDrop, drops = firewall.Passes, firewall.MayDrop, firewall.Drops
	large := addresses(5000)
	named := "set hosts { type ipv4_addr; elements = " + large + "; }"
	intervals := "set hosts { type ipv4_addr; flags interval; elements = " + large + "; }"
	verdicts := "map hosts { type ipv4_addr : verdict; elements = " + strings.NewReplacer(",", " : accept,", " }", " : accept }").Replace(large) + "; }"

	for name, c := range map[string]struct {
		rules string
		// These are what doctor finds.
		member, stranger firewall.Fate
	}{
		"blocklist":          {filter(named, "ip saddr @hosts drop"), drops, passes},
		"allow-list":         {filter(named, "ip saddr @hosts accept; drop"), passes, drops},
		"negated allow-list": {filter(intervals, "ip saddr != @hosts drop"), passes, drops},
		"verdict map":        {filter(verdicts, "ip saddr vmap @hosts; drop"), passes, drops},
		"literal":            {filter("", "ip saddr "+large+" tcp dport { 80, 443 } accept; drop"), passes, drops},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h := hostWith(t, c.rules)
			ofAgent, ofDoctor := h.read(firewall.SmallSets), h.read(firewall.AllSets)

			for client, want := range map[string]firewall.Fate{member: c.member, stranger: c.stranger} {
				if got := ofAgent.Fate(syn(client, 80)); got != mayDrop {
					t.Errorf("%s: the agent finds fate %d, want %d", client, got, mayDrop)
				}
				if got := ofDoctor.Fate(syn(client, 80)); got != want {
					t.Errorf("%s: doctor finds fate %d, want %d", client, got, want)
				}
			}
		})
	}
}

func TestBlocklistIsNotListedAndHidesNoOtherRule(t *testing.T) {
	t.Parallel()
	const small = `
		set shut { type inet_service; elements = { 81 }; }
		set empty { type inet_service; }
		map ports { type inet_service : verdict; elements = { 82 : drop }; }`
	const rules = "tcp dport @shut drop; tcp dport @empty drop; tcp dport vmap @ports; tcp dport { 83, 84 } drop; tcp dport 22 ip saddr @bans drop"

	manySets := ""
	for i := range 10 {
		manySets += fmt.Sprintf("set country%d { type ipv4_addr; elements = %s; }\n", i, addresses(1000))
	}

	for name, ruleset := range map[string]string{
		"timeouts":     filter(small+"\nset bans { type ipv4_addr; timeout 4h; elements = "+addresses(10000)+"; }", rules),
		"static":       filter(small+"\nset bans { type ipv4_addr; elements = "+addresses(10000)+"; }", rules),
		"many sets":    filter(small+"\nset bans { type ipv4_addr; }\n"+manySets, rules),
		"other family": filter(small+"\nset bans { type ipv4_addr; }", rules) + "table netdev n { set s { type ipv4_addr; elements = " + addresses(10000) + "; }; }\n",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h := hostWith(t, ruleset)
			got := h.read(firewall.SmallSets)

			for port, want := range map[uint16]firewall.Fate{80: firewall.Passes, 81: firewall.Drops, 82: firewall.Drops, 83: firewall.Drops} {
				if fate := got.Fate(syn(stranger, port)); fate != want {
					t.Errorf("port %d has fate %d, want %d", port, fate, want)
				}
			}
			if h.listed > 10<<10 {
				t.Errorf("nft printed %d bytes, so it listed the addresses", h.listed)
			}
		})
	}
}

// One listing is a consistent view, and costs one process.
func TestSmallSetsAreReadWithTheRules(t *testing.T) {
	t.Parallel()
	h := hostWith(t, filter("set hosts { type ipv4_addr; elements = "+addresses(1900)+"; }", "ip saddr @hosts accept; drop"))
	rules := h.read(firewall.SmallSets)

	if in, out := rules.Fate(syn(member, 80)), rules.Fate(syn(stranger, 80)); in != firewall.Passes || out != firewall.Drops {
		t.Errorf("a member has fate %d, and a stranger %d", in, out)
	}
	if h.runs != 1 {
		t.Errorf("nft ran %d times, want once", h.runs)
	}
}
