package firewall

import (
	"fmt"
	"net/netip"
)

// Block is a base chain that drops a packet.
type Block struct {
	packet Packet
	base   *chain
	// position is the index of the rule in base that leads to the drop. It is the number of rules if the policy drops.
	position int
	// visited lists the chains that the packet entered, and last is the one that dropped it.
	visited []string
	last    string
}

// trace follows the packet's most likely path, on which no uncertain rule matches.
func trace(base *chain, p Packet) Block {
	b := Block{packet: p, base: base, last: base.name}
	if likely := p.From.Likely; likely.IsValid() {
		p.From.Addresses = netip.PrefixFrom(likely, likely.BitLen())
	}

	if !b.follow(base, &p) {
		b.position, b.last = len(base.rules), base.name
	}
	return b
}

// follow reports whether a chain gives a verdict.
func (b *Block) follow(c *chain, p *Packet) bool {
	b.visited = append(b.visited, c.name)
	for i, r := range c.rules {
		if r.matches(p) != yes {
			continue
		}

		b.last = c.name
		if c == b.base {
			b.position = i
		}

		switch r.action {
		case accept, drop, reset, undecidable:
			return true
		case back:
			return false
		case jump, goTo:
			if decided := b.follow(c.table.chains[r.target], p); decided || r.action == goTo {
				return decided
			}
		case notrack:
			p.State = Untracked
		case proceed:
		}
	}
	return false
}

// Manager is the tool that owns a table.
type Manager string

// The managers that the package writes commands for.
const (
	Firewalld Manager = "firewalld"
	UFW       Manager = "ufw"
	Nftables  Manager = "nftables"
	Iptables  Manager = "iptables"
)

func (t *table) manager() Manager {
	used := func(name string) bool { return t.chains[name] != nil && len(t.chains[name].rules) > 0 }
	switch {
	case t.name == "firewalld" || t.chains["INPUT_direct"] != nil || t.chains["PREROUTING_direct"] != nil:
		return Firewalld
	case used("ufw-before-input") || used("ufw6-before-input"):
		return UFW
	case t.program != "":
		return Iptables
	}
	return Nftables
}

// Manager returns the tool that owns the rule.
func (b Block) Manager() Manager { return b.base.table.manager() }

// Hook returns the hook at which the packet is dropped.
func (b Block) Hook() Hook { return b.base.hook }

// String names the firewall, and the place in it.
func (b Block) String() string {
	t := b.base.table
	switch manager := b.Manager(); {
	case manager == Firewalld && b.Zone() != "":
		return "firewalld, zone " + b.Zone()
	case manager == Nftables:
		return fmt.Sprintf("nftables, chain %s %s %s", t.family, t.name, b.base.name)
	case manager == Iptables:
		return fmt.Sprintf("%s, table %s, chain %s", t.program, t.name, b.base.name)
	default:
		return string(manager)
	}
}

// SameRule reports whether one rule or policy drops both packets.
func (b Block) SameRule(other Block) bool {
	return b.base == other.base && b.position == other.position && b.last == other.last
}
