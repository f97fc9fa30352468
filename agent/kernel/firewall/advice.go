package firewall

import (
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strconv"
	"strings"
)

// Advice is how to let packets pass. No command reloads the firewall or removes a rule.
type Advice struct {
	// commands change the running firewall, and saves then persist the changes that do not persist by themselves.
	commands, saves []string
	// notes is what the operator has to do by hand.
	notes []string
}

// Add merges more into a, without duplicates.
func (a *Advice) Add(more Advice) {
	a.commands = appendNew(a.commands, more.commands)
	a.saves = appendNew(a.saves, more.saves)
	a.notes = appendNew(a.notes, more.notes)
}

func appendNew(list, more []string) []string {
	for _, s := range more {
		if !slices.Contains(list, s) {
			list = append(list, s)
		}
	}
	return list
}

// Note returns advice that has no command.
func Note(text string) Advice { return Advice{notes: []string{text}} }

// String returns a line of instructions, followed by a line for each command.
func (a Advice) String() string {
	if len(a.commands) == 0 {
		return strings.Join(a.notes, "; ")
	}
	instructions := strings.Join(append(slices.Clone(a.notes), "run:"), "; ")
	return strings.Join(slices.Concat([]string{instructions}, a.commands, a.saves), "\n")
}

// Allow returns how to let the blocked packets pass. firewalld and ufw drop invalid packets before any rule that their
// commands can add: see Block.Configurable.
func (h *Host) Allow(b Block) Advice {
	switch b.Manager() {
	case Firewalld:
		return allowFirewalld(b)
	case UFW:
		return allowUFW(b)
	case Iptables:
		return h.allowIptables(b)
	default:
		return h.allowNftables(b)
	}
}

// Configurable reports whether Allow can place a rule in front of the one that drops the packet.
func (b Block) Configurable() bool {
	if manager := b.Manager(); manager == Nftables || manager == Iptables {
		return true
	}

	// firewalld and ufw drop these packets before any rule that their commands can add.
	droppedEarly := b.packet.State == Invalid || b.Hook() == Prerouting
	return !droppedEarly
}

// format returns the range with a separator between its ends, or "" for an ephemeral port.
func (p Ports) format(separator string) string {
	switch p.Last {
	case 0:
		return ""
	case p.First:
		return strconv.Itoa(int(p.First))
	}
	return fmt.Sprint(p.First, separator, p.Last)
}

// address returns the endpoint's address or prefix, or "" for any address.
func (e Endpoint) address() string {
	switch {
	case e.Addresses.Bits() == 0:
		return ""
	case e.Addresses.IsSingleIP():
		return e.Addresses.Addr().String()
	}
	return e.Addresses.Masked().String()
}

// ruleName returns the protocol as all tools accept it, also without /etc/protocols.
func (p Protocol) ruleName() string {
	if p == VRRP {
		return strconv.Itoa(int(p))
	}
	return p.String()
}

// optional returns the words followed by the value, or nothing if the value is empty.
func optional(value string, words ...string) []string {
	if value == "" {
		return nil
	}
	return append(words, value)
}

// enabled reports whether systemd starts a unit at boot.
func (h *Host) enabled(unit string) bool {
	links, _ := fs.Glob(h.files, "etc/systemd/system/*.wants/*") // the pattern is well-formed
	return slices.ContainsFunc(links, func(link string) bool { return path.Base(link) == unit })
}

const persistByHand = "no known service restores these rules at boot, so also add them to whatever loads your rules"
