package firewall

import (
	"io/fs"
	"slices"
	"strings"
)

// Zone returns the firewalld zone that the packet is in, or "" if it was dropped before it reached one.
func (b Block) Zone() string {
	for _, name := range b.visited {
		// Policies are not zones. The iptables backend gives their chains no prefix, so the built-in one is skipped by name.
		zone, ok := strings.CutPrefix(strings.TrimPrefix(name, "filter_"), "IN_")
		if ok && !strings.HasPrefix(zone, "policy_") && !strings.HasPrefix(zone, "allow-host-ipv6") {
			return zone
		}
	}
	return ""
}

// ZoneOf returns the firewalld zone of a new incoming connection, or "" without firewalld.
func (r *Ruleset) ZoneOf(p Packet) string {
	for _, base := range r.basesOf(Input, &p) {
		if b := trace(base, p); b.Manager() == Firewalld && b.Zone() != "" {
			return b.Zone()
		}
	}
	return ""
}

// firewallCmd returns a change to a zone for the running and the permanent configuration. Making both avoids a reload,
// which drops new traffic while it runs, VRRP included.
func firewallCmd(zone, change string) Advice {
	return Advice{commands: []string{
		command("firewall-cmd", "--zone="+zone, change), command("firewall-cmd", "--permanent", "--zone="+zone, change),
	}}
}

// JoinZone returns how to put an interface into a firewalld zone.
func JoinZone(iface, zone string) Advice { return firewallCmd(zone, "--change-interface="+iface) }

func allowFirewalld(b Block) Advice {
	p, zone := b.packet, b.Zone()
	if zone == "" || strings.Contains(b.last, "_policy_") {
		return Note("allow it in the firewalld policy or direct rule that has the chain " + b.last)
	}

	rule := []string{"rule", "family=ipv4"}
	if p.ipv6() {
		rule[1] = "family=ipv6"
	}
	if strings.HasSuffix(b.last, "_deny") || strings.HasSuffix(b.last, "_pre") {
		rule = append(rule, "priority=-32768") // in front of the rich rule that drops it
	}

	if from := p.From.address(); from != "" {
		rule = append(rule, "source", "address="+from)
	}
	if to := p.To.address(); to != "" {
		rule = append(rule, "destination", "address="+to)
	}

	if port := p.To.Ports.format("-"); port != "" {
		rule = append(rule, "port", "port="+port, "protocol="+p.Protocol.ruleName())
	} else if port := p.From.Ports.format("-"); port != "" {
		rule = append(rule, "source-port", "port="+port, "protocol="+p.Protocol.ruleName())
	} else {
		rule = append(rule, "protocol", "value="+p.Protocol.ruleName())
	}

	return firewallCmd(zone, "--add-rich-rule="+strings.Join(slices.Concat(rule, []string{"accept"}), " "))
}

// RelaxReversePath returns how to turn off firewalld's strict IPv6 reverse-path filter. Only a reload applies that.
func (h *Host) RelaxReversePath() Advice {
	const file = "etc/firewalld/firewalld.conf"
	value := "no"
	if text, _ := fs.ReadFile(h.files, file); strings.Contains(string(text), "loose") { // documented there since firewalld 2.2
		value = "loose"
	}

	return Advice{
		notes: []string{"the change takes effect at the next boot or firewall-cmd --reload; a reload drops VRRP while it runs, " +
			"so fail over and stop lvs-agent before one"},
		commands: []string{command("sed", "-i", "--follow-symlinks", "-e", "$a IPv6_rpfilter="+value, "-e", "/^IPv6_rpfilter=/d", "/"+file)},
	}
}
