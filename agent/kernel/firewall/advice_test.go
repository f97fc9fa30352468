package firewall

import (
	"os/exec"
	"strings"
	"testing"
	"testing/fstest"
)

func files(pairs ...string) fstest.MapFS {
	all := fstest.MapFS{}
	for i := 0; i < len(pairs); i += 2 {
		all[pairs[i]] = &fstest.MapFile{Data: []byte(pairs[i+1])}
	}
	return all
}

func TestAdviceFitsTheFirewall(t *testing.T) {
	t.Parallel()
	const nftUnit, iptablesUnit = "etc/systemd/system/sysinit.target.wants/nftables.service", "etc/systemd/system/multi-user.target.wants/netfilter-persistent.service"
	const add, defined = "add rule inet filter input ip daddr 192.0.2.100 tcp dport 8080 accept", "table inet filter {\n chain input {\n }\n}"
	const saved, unsaved = "run:\nnft '" + add + "'\nprintf '\\n%s\\n' '" + add + "' >>/etc/nftables.conf", persistByHand + "; run:\nnft '" + add + "'"
	const insert = "iptables-legacy -I INPUT 2 -d 192.0.2.100 -p tcp --dport 80 --tcp-flags SYN NONE -j ACCEPT"
	const rich = "--zone=work '--add-rich-rule=rule family=ipv6 source address=fe80::/10 destination address=ff02::12 protocol value=112 accept'"
	nft := load(t, "handwritten.json")
	stateful := legacy("-A INPUT -s 198.51.100.0/24 -j DROP", "-A INPUT -m conntrack --ctstate INVALID -j DROP")
	denying := newRuleset(parseIptables("iptables-nft", "*filter\n:INPUT ACCEPT [0:0]\n:ufw-before-input - [0:0]\n:ufw-user-input - [0:0]\n"+
		"-A INPUT -j ufw-before-input\n-A ufw-before-input -j ufw-user-input\n-A ufw-user-input -p tcp -j DROP\n"))
	for name, c := range map[string]struct {
		host   Host
		packet Packet
		want   string
	}{
		"firewalld": {Host{Ruleset: load(t, "firewalld-2.3.json")}, advert("fe80::/10", "ff02::12"),
			"run:\nfirewall-cmd " + rich + "\nfirewall-cmd --permanent " + rich},
		"ufw":             {Host{Ruleset: load(t, "ufw-0.36.rules")}, syn(vip4, 80), "run:\nufw allow proto tcp from any to 192.0.2.100 port 80"},
		"ufw with a deny": {Host{Ruleset: denying}, syn(vip4, 80), "run:\nufw prepend allow proto tcp from any to 192.0.2.100 port 80"},
		"nftables":        {Host{Ruleset: nft, files: files(nftUnit, "", "etc/nftables.conf", defined)}, syn(vip4, 8080), saved},
		"nftables with an include": {Host{Ruleset: nft, files: files(nftUnit, "", "etc/nftables.conf", `include "nft.d/*"`, "etc/nft.d/a", defined)},
			syn(vip4, 8080), saved},
		"nftables without the service": {Host{Ruleset: nft, files: files("etc/nftables.conf", defined)}, syn(vip4, 8080), unsaved},
		"nftables from another file": {Host{Ruleset: nft, files: files(nftUnit, "", "etc/nftables.conf",
			"table inet filter { }\n# chain input {\ntable ip filter { chain input { } }")}, syn(vip4, 8080), unsaved},
		"iptables": {Host{Ruleset: stateful, files: files(iptablesUnit, ""), legacyDefault: true}, syn(vip4, 80, fin),
			"run:\n" + insert + "\nnetfilter-persistent save"},
		"iptables of the other backend": {Host{Ruleset: stateful, files: files(iptablesUnit, "")}, syn(vip4, 80, fin), persistByHand + "; run:\n" + insert},
	} {
		var advice Advice
		for _, b := range c.host.Blocks(c.packet) {
			advice.Add(c.host.Allow(b))
			advice.Add(c.host.Allow(b))
		}
		if got := advice.String(); got != c.want {
			t.Errorf("%s:\n%s\nwant:\n%s", name, got, c.want)
		}
	}
}

func TestReversePathAdviceFitsTheVersion(t *testing.T) {
	t.Parallel()
	for config, want := range map[string]string{"#   - loose: ...\nIPv6_rpfilter=strict": "IPv6_rpfilter=loose", "IPv6_rpfilter=yes": "IPv6_rpfilter=no"} {
		h := Host{files: files("etc/firewalld/firewalld.conf", config)}
		if got := h.RelaxReversePath().String(); !strings.Contains(got, want) {
			t.Errorf("for %q the advice is %q, want %s", config, got, want)
		}
	}
}

func TestCommandPassesWordsUnchanged(t *testing.T) {
	t.Parallel()
	words := []string{"plain", "", "two words", "it's", "$(echo x)`echo y`", "*", "a;b", "~"}
	output, err := exec.CommandContext(t.Context(), "sh", "-c", command(append([]string{"printf", `%s\n`}, words...)...)).Output()
	if want := strings.Join(words, "\n") + "\n"; err != nil || string(output) != want {
		t.Errorf("the shell passed %q, %v, want %q", output, err, want)
	}
}
