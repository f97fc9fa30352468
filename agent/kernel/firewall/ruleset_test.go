package firewall

import (
	"fmt"
	"net/netip"
	"os"
	"strings"
	"testing"
)

var (
	vip4 = netip.MustParseAddr("192.0.2.100")
	vip6 = netip.MustParseAddr("2001:db8::100")
)

func load(t testing.TB, file string) *Ruleset {
	t.Helper()
	text, err := os.ReadFile("testdata/" + file)
	if err != nil {
		t.Fatal(err)
	}
	switch {
	case strings.HasPrefix(file, "ufw6"):
		return newRuleset(parseIptables("ip6tables-nft", string(text)))
	case strings.HasPrefix(file, "ufw"):
		return newRuleset(parseIptables("iptables-nft", string(text)))
	}
	tables, err := parseNftables(text, asListed)
	if err != nil {
		t.Fatal(err)
	}
	return newRuleset(tables)
}

// legacy returns a filter table with these rules and the policy DROP for INPUT.
func legacy(rules ...string) *Ruleset {
	return newRuleset(parseIptables("iptables-legacy", "*filter\n:INPUT DROP [0:0]\n:mine - [0:0]\n"+strings.Join(rules, "\n")+"\nCOMMIT\n"))
}

// syn returns a client's first packet.
func syn(vip netip.Addr, port uint16, changes ...func(*Packet)) Packet {
	p := Packet{Path: Input, In: "eth0", Protocol: TCP, From: Anywhere(vip), To: At(vip, Port(port)), Flags: SYN, State: New}
	for _, change := range changes {
		change(&p)
	}
	return p
}

func fin(p *Packet)        { p.Flags, p.State = FIN|ACK, Invalid }
func ack(p *Packet)        { p.Flags = ACK }
func udp(p *Packet)        { p.Protocol = UDP }
func untracked(p *Packet)  { p.UntrackedIfInvalid = true }
func asymmetric(p *Packet) { p.Asymmetric = true }
func onMacvlan(p *Packet)  { p.In = "vr4-51-abcdef" }

func from(prefix string) func(*Packet) {
	return func(p *Packet) { p.From.Addresses = netip.MustParsePrefix(prefix) }
}

func advert(source, group string) Packet {
	return syn(netip.MustParseAddr(group), 0, from(source), func(p *Packet) { p.Protocol = VRRP })
}

func TestBlocksOnlyWhatIsCertainToBeDropped(t *testing.T) {
	t.Parallel()
	firewalld, ufw, ufw6, nft := load(t, "firewalld-2.3.json"), load(t, "ufw-0.36.rules"), load(t, "ufw6-0.36.rules"), load(t, "handwritten.json")
	const work, input, iptables = "firewalld, zone work", "nftables, chain inet filter input", "iptables-legacy, table filter, chain INPUT"
	notFromPartner := func(p *Packet) { p.From.Except = []netip.Prefix{netip.MustParsePrefix("192.0.2.12/32")} }
	for name, c := range map[string]struct {
		rules  *Ruleset
		packet Packet
		want   string
	}{
		"firewalld: open port":             {firewalld, syn(vip4, 80), ""},
		"firewalld: closed port":           {firewalld, syn(vip4, 81), work},
		"firewalld: other protocol":        {firewalld, syn(vip4, 80, udp), work},
		"firewalld: other family":          {firewalld, syn(vip6, 80), work},
		"firewalld: default zone":          {firewalld, syn(vip4, 80, onMacvlan), "firewalld, zone public"},
		"firewalld: invalid FIN":           {firewalld, syn(vip4, 80, fin), "firewalld"},
		"firewalld: untracked FIN":         {firewalld, syn(vip4, 80, fin, untracked), ""},
		"firewalld: IPv6 reverse path":     {firewalld, syn(vip6, 22, asymmetric), "firewalld"},
		"firewalld: IPv4 reverse path":     {firewalld, syn(vip4, 22, asymmetric), ""},
		"firewalld: VRRP from a neighbor":  {firewalld, advert("192.0.2.0/24", "224.0.0.18"), ""},
		"firewalld: VRRP from elsewhere":   {firewalld, advert("198.51.100.0/24", "224.0.0.18"), work},
		"ufw: open port":                   {ufw, syn(vip4, 8443), ""},
		"ufw: rate-limited port":           {ufw, syn(vip4, 22), ""},
		"ufw: closed port":                 {ufw, syn(vip4, 80), "ufw"},
		"ufw: invalid FIN":                 {ufw, syn(vip4, 8443, fin), "ufw"},
		"ufw: untracked FIN":               {ufw, syn(vip4, 8443, fin, untracked), ""},
		"ufw: VRRP":                        {ufw, advert("192.0.2.0/24", "224.0.0.18"), ""},
		"ufw: IPv4 rules and IPv6 traffic": {ufw, syn(vip6, 80), ""},
		"ufw: open IPv6 port":              {ufw6, syn(vip6, 8443), ""},
		"ufw: IPv6 VRRP":                   {ufw6, advert("fe80::/10", "ff02::12"), "ufw"},
		"nft: port in a set":               {nft, syn(vip4, 443), ""},
		"nft: other interface":             {nft, syn(vip4, 443, onMacvlan), input},
		"nft: closed port":                 {nft, syn(vip4, 8080), input},
		"nft: verdict map":                 {nft, syn(vip4, 80, fin), input},
		"nft: notrack":                     {nft, syn(vip4, 81, fin), ""},
		"nft: new without SYN":             {nft, syn(vip4, 82, ack), input},
		"nft: new with SYN":                {nft, syn(vip4, 82), ""},
		"nft: only SYN":                    {nft, syn(vip4, 83, ack), input},
		"nft: SYN":                         {nft, syn(vip4, 83), ""},
		"nft: unknown condition":           {nft, syn(vip4, 84), ""},
		"nft: reject for this family":      {nft, syn(vip6, 85), input},
		"nft: reject for another family":   {nft, syn(vip4, 85), ""},
		"nft: goto":                        {nft, syn(vip4, 86), input},
		"nft: jump":                        {nft, syn(vip4, 87), ""},
		"nft: some clients":                {nft, syn(vip4, 22), ""},
		"nft: another client":              {nft, syn(vip4, 22, from("192.0.2.12/32")), input},
		"nft: concatenation":               {nft, syn(vip4, 53, udp), ""},
		"nft: part of a concatenation":     {nft, syn(vip4, 53), input},
		"nft: negation":                    {nft, syn(vip4, 60001, udp), ""},
		"nft: negation, other protocol":    {nft, syn(vip4, 60001), input},
		"nft: reverse path":                {nft, syn(vip4, 80, asymmetric), "nftables, chain inet filter early"},
		"iptables: policy":                 {legacy(), syn(vip4, 80), iptables},
		"iptables: multiport":              {legacy("-A INPUT -p tcp -m multiport --dports 22,70:90 -j ACCEPT"), syn(vip4, 80), ""},
		"iptables: negation":               {legacy("-A INPUT ! -i eth+ -j ACCEPT"), syn(vip4, 80), iptables},
		"iptables: comment":                {legacy(`-A INPUT -m comment --comment "a \" -j ACCEPT" -j LOG`), syn(vip4, 80), iptables},
		"iptables: unknown match":          {legacy("-A INPUT -m set ! --match-set bad src -j ACCEPT"), syn(vip4, 80), ""},
		"iptables: uncertain drop":         {legacy("-A INPUT -m set --match-set bad src -j DROP", "-A INPUT -j ACCEPT"), syn(vip4, 80), ""},
		"iptables: unknown target":         {legacy("-A INPUT -j NFQUEUE --queue-num 1"), syn(vip4, 80), ""},
		"iptables: only the partner":       {legacy("-A INPUT -s 192.0.2.12/32 -j ACCEPT"), syn(vip4, 80, notFromPartner), iptables},
		"iptables: only new":               {legacy("-A INPUT -m state --state NEW -j ACCEPT"), syn(vip4, 80, fin, untracked), iptables},
		"iptables: goto":                   {legacy("-A INPUT -g mine", "-A INPUT -j ACCEPT"), syn(vip4, 80), iptables},
		"iptables: strict reverse path":    {legacy("-A INPUT -m rpfilter --validmark -j ACCEPT"), syn(vip4, 80, asymmetric), iptables},
		"iptables: loose reverse path":     {legacy("-A INPUT -m rpfilter --loose --invert -j DROP", "-A INPUT -j ACCEPT"), syn(vip4, 80, asymmetric), ""},
	} {
		if got := strings.Trim(fmt.Sprint(c.rules.Blocks(c.packet)), "[]"); got != c.want {
			t.Errorf("%s: blocked by %q, want %q", name, got, c.want)
		}
	}
}

func TestZoneOfAnOpenPort(t *testing.T) {
	t.Parallel()
	rules := load(t, "firewalld-2.3.json")
	if parent, macvlan := rules.ZoneOf(syn(vip4, 22)), rules.ZoneOf(syn(vip4, 22, onMacvlan)); parent != "work" || macvlan != "public" {
		t.Errorf("the zones are %q and %q, want work and public", parent, macvlan)
	}
}
