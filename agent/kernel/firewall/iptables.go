package firewall

import (
	"slices"
	"strconv"
	"strings"
)

// allowIptables inserts a rule just before the one that drops the packet, so that earlier rules still apply.
func (h *Host) allowIptables(b Block) Advice {
	p, t := b.packet, b.base.table
	words := []string{t.program}
	if t.name != "filter" {
		words = append(words, "-t", t.name)
	}
	words = slices.Concat(words, []string{"-I", b.base.name, strconv.Itoa(b.position + 1)},
		optional(p.From.address(), "-s"), optional(p.To.address(), "-d"), []string{"-p", p.Protocol.ruleName()},
		optional(p.From.Ports.format(":"), "--sport"), optional(p.To.Ports.format(":"), "--dport"))
	if p.midstream() {
		words = append(words, "--tcp-flags", "SYN", "NONE")
	}

	advice := Advice{commands: []string{command(append(words, "-j", "ACCEPT")...)}}
	// netfilter-persistent restores the rules with the default backend.
	if h.enabled("netfilter-persistent.service") && h.legacyDefault != strings.HasSuffix(t.program, "-nft") {
		advice.saves = []string{"netfilter-persistent save"}
	} else {
		advice.notes = []string{persistByHand}
	}
	return advice
}
