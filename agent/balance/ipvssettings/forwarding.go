package ipvssettings

import (
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving/recommended"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Forwarding reports whether the host forwards packets of an address family now, and whether it would with these
// settings, also after a reboot. A value that cannot be read counts as enabled.
func (r *Reconciler) Forwarding(family spec.Family, v *spec.IPVSSettings) (now, then bool) {
	now = r.Forwards(family)

	f := forwardingField(family)
	if value, set := requested(v)[f]; set {
		return now, value != 0
	}

	// A removed setting stays on, but the next boot returns to the original value. If that cannot be read, it is unknown.
	originals, _, _ := readOriginals(r.Ledger, r.Identity)
	if original, hasChanged := originals[f]; hasChanged {
		return now, original.Value != 0
	}
	return now, now
}

// Forwards is the first result of Forwarding.
func (r *Reconciler) Forwards(family spec.Family) bool {
	value, err := r.Machine.Sysctl(forwardingField(family).key())
	return err != nil || value != 0
}

// ForwardsFrom reports whether the host forwards the packets of an address family that arrive on one of these interfaces. With IPv4,
// the setting of the interface decides, and without any interface the host's does. With IPv6, either is enough.
func (r *Reconciler) ForwardsFrom(family spec.Family, interfaces []string) bool {
	isKnown := false
	for _, name := range interfaces {
		value, err := r.Machine.Sysctl(recommended.ForwardingSysctl(family, name))
		if err == nil && value != 0 {
			return true
		}
		isKnown = isKnown || err == nil // an interface may be gone
	}

	hostDecides := family == spec.IPv6 || !isKnown
	return hostDecides && r.Forwards(family)
}

// HasForceForwarding reports whether the kernel can forward the IPv6 packets of single interfaces, as it can since Linux 6.17.
func (r *Reconciler) HasForceForwarding() bool { return r.hasForceForwarding() }

// OnlyAgentForwardsFrom reports whether these interfaces forward only because the agent has derived that.
func (r *Reconciler) OnlyAgentForwardsFrom(family spec.Family, interfaces []string) bool {
	if r.Forwards(family) {
		return false
	}

	own, _, _ := readOriginals(r.Ledger, r.Identity) // a pass reports the error
	byHost := slices.DeleteFunc(slices.Clone(interfaces), func(name string) bool {
		_, hasChanged := own[field(recommended.ForwardingSysctl(family, name))]
		return hasChanged
	})
	return !r.ForwardsFrom(family, byHost)
}

// KeepsConntrack reports whether IPVS keeps the conntrack entries of new connections.
func (r *Reconciler) KeepsConntrack() bool { return r.isOn(sysctlConntrack) }

// IsSloppy reports whether any TCP packet, not only a SYN, can create a connection.
func (r *Reconciler) IsSloppy() bool { return r.isOn(sysctlSloppyTCP) }

func (r *Reconciler) isOn(f field) bool {
	value, err := r.readSysctl(f)
	return err == nil && value != 0
}

func forwardingField(family spec.Family) field {
	if family == spec.IPv6 {
		return sysctlIPv6Forward
	}
	return sysctlIPForward
}
