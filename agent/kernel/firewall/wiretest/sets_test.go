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

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/firewall"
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

// syn returns a client's first packet. The unspecified address stands for any client, as in status.
func syn(client string, port uint16) firewall.Packet {
	address, vip := netip.MustParseAddr(client), netip.MustParseAddr("192.0.2.100")
	if address.Is6() {
		vip = netip.MustParseAddr("2001:db8::100")
	}

	from := firewall.At(address, firewall.Ports{})
	if address.IsUnspecified() {
		from = firewall.Anywhere(vip)
		from.Except = []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")}
	}
	return firewall.Packet{
		Path: firewall.Input, In: "eth0", Protocol: firewall.TCP, Flags: firewall.SYN, State: firewall.New,
		From: from, To: firewall.At(vip, firewall.Port(port)),
	}
}

func filter(declarations, rules string) string {
	return "table inet filter {\n" + declarations + "\nchain input {\ntype filter hook input priority 0;\n" + rules + "\n}\n}\n"
}

// fate evaluates a packet in the host's namespace, where the rules look up addresses.
func (h *host) fate(rules *firewall.Host, p firewall.Packet) (fate firewall.Fate) {
	h.t.Helper()
	if err := h.Do(func() error { fate = rules.Fate(p); return nil }); err != nil {
		h.t.Fatal(err)
	}
	return fate
}

// padded returns the elements of a set: some that matter, and count more in a format with two numbers.
func padded(elements, format string, count int) string {
	all := []string{elements}
	for i := range count {
		all = append(all, fmt.Sprintf(format, 100+i/50, i%50*2+1))
	}
	return "{ " + strings.Join(all, ", ") + " }"
}

// The witness takes an uncertain fate for a rate limit, and only a certain drop can move a VIP.
func TestSizeOfASetChangesNoFate(t *testing.T) {
	t.Parallel()
	const passes, mayDrop, drops = firewall.Passes, firewall.MayDrop, firewall.Drops
	const (
		anyone, anyone6 = "0.0.0.0", "::"
		hosts           = "set s { type ipv4_addr; elements = ELEMENTS; }"
		ranges          = "set s { type ipv4_addr; flags interval; elements = ELEMENTS; }"
		ranges6         = "set s { type ipv6_addr; flags interval; elements = ELEMENTS; }"
		pairs           = "set s { type ipv4_addr . inet_service; flags interval; elements = ELEMENTS; }"
		verdicts        = "chain shut { drop; }\nmap s { type ipv4_addr : verdict; elements = ELEMENTS; }"
		host, prefix    = "11.0.%d.%d", "11.%d.%d.0/24"
	)
	type fates = map[string]firewall.Fate

	for name, c := range map[string]struct {
		set, rules, elements, padding string
		want                          fates
	}{
		"blocklist":  {hosts, "ip saddr @s drop", member, host, fates{member: drops, stranger: passes, anyone: mayDrop, "2001:db8::1": passes}},
		"allow-list": {hosts, "ip saddr @s accept; drop", member, host, fates{member: passes, stranger: drops, anyone: mayDrop}},
		"negated":    {ranges, "ip saddr != @s drop", "100.64.0.0/10", prefix, fates{member: passes, stranger: drops, anyone: mayDrop}},
		"edges of ranges": {ranges, "ip saddr @s drop", "10.0.0.0/24, 10.0.1.0-10.0.1.9, 240.0.0.0/4", prefix, fates{
			"1.1.1.1": passes, "9.255.255.255": passes, "10.0.0.0": drops, "10.0.0.255": drops, "10.0.1.0": drops, "10.0.1.9": drops,
			"10.0.1.10": passes, "239.255.255.255": passes, "255.255.255.255": drops,
		}},
		"IPv6": {ranges6, "ip6 saddr @s drop", "2001:db8:1::/48", "2001:db8:f:%d:%d::/80", fates{
			"2001:db8:1::7": drops, "2001:db8:2::": passes, anyone6: mayDrop, member: passes,
		}},
		"typeof":            {"set s { typeof ip saddr; elements = ELEMENTS; }", "ip saddr @s drop", member, host, fates{member: drops, stranger: passes}},
		"catch-all":         {hosts, "ip saddr @s accept; drop", member + ", *", host, fates{member: passes, stranger: mayDrop}},
		"VIP":               {hosts, "ip daddr @s drop", "192.0.2.100", host, fates{member: drops, anyone: drops}},
		"other VIPs":        {hosts, "ip daddr @s drop", "192.0.2.101", host, fates{member: passes, anyone: passes}},
		"admits no client":  {hosts, "ip saddr @s accept; drop", "127.0.0.1", "127.0.%d.%d", fates{member: drops, anyone: drops}},
		"unknown field":     {hosts, "ct original ip saddr @s drop", member, host, fates{member: mayDrop, stranger: mayDrop}},
		"ports":             {"set s { type inet_service; elements = ELEMENTS; }", "tcp dport @s drop", "80", "%d%02d", fates{member: drops, anyone: drops}},
		"pairs":             {pairs, "ip saddr . tcp dport @s drop", member + " . 80", prefix + " . 80", fates{member: drops, stranger: passes, anyone: mayDrop}},
		"pairs, other port": {pairs, "ip saddr . tcp dport @s accept; drop", member + " . 22", prefix + " . 22", fates{member: drops, anyone: drops}},
		"verdict map": {verdicts, "ip saddr vmap @s", member + " : jump shut, 10.0.0.1 : drop", host + " : accept", fates{
			member: drops, "10.0.0.1": drops, "11.0.100.1": passes, stranger: passes, anyone: mayDrop,
		}},
		"map of ranges": {
			"chain shut { drop; }\nmap s { type ipv4_addr : verdict; flags interval; elements = ELEMENTS; }", "ip saddr vmap @s; drop",
			"10.0.0.0/24 : accept, 10.0.1.0/24 : goto shut, 10.0.2.0/24 : return, 10.0.3.0/24 : continue, 240.0.0.0/4 : accept", prefix + " : accept",
			fates{
				"9.255.255.255": drops, "10.0.0.0": passes, "10.0.0.255": passes, "10.0.1.0": drops, "10.0.2.255": passes, "10.0.3.0": drops,
				"11.100.1.255": passes, "11.100.2.0": drops, "255.255.255.255": passes,
			},
		},
		"triples": {
			"set s { type ipv6_addr . inet_proto . inet_service; elements = ELEMENTS; }", "ip6 saddr . meta l4proto . th dport != @s drop",
			"2001:db8::1 . tcp . 80, 2001:db8::2 . udp . 80", "2001:db8:f::%d:%d . tcp . 80",
			fates{"2001:db8::1": passes, "2001:db8::2": drops, anyone6: mayDrop},
		},
		"with an interface": {
			"set s { type ifname . ipv4_addr; elements = ELEMENTS; }", "iifname . ip saddr @s drop", `"eth0" . ` + member, `"eth1" . ` + host,
			fates{member: drops, "11.0.100.1": passes},
		},
		"literal":     {"", "ip saddr ELEMENTS tcp dport { 80, 443 } accept; drop", member, prefix, fates{member: passes, stranger: drops, anyone: mayDrop}},
		"literal map": {"", "ip saddr vmap ELEMENTS; drop", member + " : accept", prefix + " : drop", fates{member: passes, stranger: drops}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			for _, size := range []int{10, 4500} {
				h := hostWith(t, strings.Replace(filter(c.set, c.rules), "ELEMENTS", padded(c.elements, c.padding, size), 1))
				for reader, depth := range map[string]firewall.Depth{"the agent": firewall.SmallSets, "doctor": firewall.AllSets} {
					rules := h.read(depth)
					for client, want := range c.want {
						if got := h.fate(rules, syn(client, 80)); got != want {
							t.Errorf("%d elements, from %s: %s finds fate %d, want %d", size, client, reader, got, want)
						}
					}
				}
			}
		})
	}
}

// The rules may be a second older than the kernel's sets.
func TestDeletedAllowListMakesNoDropCertain(t *testing.T) {
	t.Parallel()
	h := hostWith(t, filter("set hosts { type ipv4_addr; elements = "+addresses(5000)+"; }", "ip saddr @hosts accept; drop"))
	rules := h.read(firewall.SmallSets)

	if _, err := h.Output(t.Context(), "nft", "flush ruleset"); err != nil {
		t.Fatal(err)
	}
	if got := h.fate(rules, syn(member, 80)); got != firewall.MayDrop {
		t.Errorf("a former member has fate %d, want %d", got, firewall.MayDrop)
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
		"timeouts": filter(small+"\nset bans { type ipv4_addr; timeout 4h; elements = "+addresses(10000)+"; }", rules),
		"static":   filter(small+"\nset bans { type ipv4_addr; elements = "+addresses(10000)+"; }", rules),
		"pairs": filter(small+"\nset bans { type ipv4_addr . inet_service; elements = "+padded(member+" . 22", "11.0.%d.%d . 22", 5000)+"; }",
			strings.Replace(rules, "ip saddr @bans", "ip saddr . tcp dport @bans", 1)),
		"verdict map": filter(small+"\nmap bans { type ipv4_addr : verdict; elements = "+padded(member+" : drop", "11.0.%d.%d : drop", 5000)+"; }",
			strings.Replace(rules, "@bans drop", "vmap @bans", 1)),
		"many sets":    filter(small+"\nset bans { type ipv4_addr; }\n"+manySets, rules),
		"other family": filter(small+"\nset bans { type ipv4_addr; }", rules) + "table netdev n { set s { type ipv4_addr; elements = " + addresses(10000) + "; }; }\n",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h := hostWith(t, ruleset)
			got := h.read(firewall.SmallSets)

			for port, want := range map[uint16]firewall.Fate{80: firewall.Passes, 81: firewall.Drops, 82: firewall.Drops, 83: firewall.Drops} {
				if fate := h.fate(got, syn(stranger, port)); fate != want {
					t.Errorf("port %d has fate %d, want %d", port, fate, want)
				}
			}
			for _, client := range []string{member, stranger, "0.0.0.0"} {
				h.fate(got, syn(client, 22)) // this reaches the blocklist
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
