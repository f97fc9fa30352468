package firewall

import (
	"cmp"
	"slices"
	"strings"
)

// allowUFW returns a ufw command, which takes effect immediately and persists.
func allowUFW(b Block) Advice {
	p := b.packet
	words := []string{"ufw"}
	if p.Path == Forward {
		words = append(words, "route")
	}
	if strings.Contains(b.last, "-user-") {
		words = append(words, "prepend") // in front of the rule that denies it
	}
	words = append(words, "allow")
	if p.Path == Output {
		words = append(words, "out")
	}

	if p.Protocol == TCP || p.Protocol == UDP {
		words = append(words, "proto", p.Protocol.String())
	} else {
		// ufw 0.36 knows neither VRRP nor SCTP, so the addresses have to do.
		p.From.Ports, p.To.Ports = Ports{}, Ports{}
		if p.From.address() == "" && !p.To.Addresses.Addr().IsMulticast() {
			return Note("ufw has no command for " + p.Protocol.String() + ", so accept it in /etc/ufw/before.rules or before6.rules")
		}
	}

	return Advice{commands: []string{command(slices.Concat(words,
		[]string{"from", cmp.Or(p.From.address(), "any")}, optional(p.From.Ports.format(":"), "port"),
		[]string{"to", cmp.Or(p.To.address(), "any")}, optional(p.To.Ports.format(":"), "port"))...)}}
}
