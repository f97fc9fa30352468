package ipvssettings

import (
	"errors"
	"fmt"
	"maps"
	"slices"
)

// This file has the sysctls that the agent shares with other programs. Docker and kube-proxy turn them on once, when they start,
// and stop working if they are turned off. Nothing shows whether such a program has started since the agent turned one on, so
// removing the setting leaves it on. Its original value stays in the ledger until it is off again.

var shared = []field{sysctlIPForward, sysctlIPv6Forward, sysctlConntrack}

// fieldSourceNAT is the field of a ledger entry which records that source NAT has turned conntrack on.
const fieldSourceNAT field = "source_nat"

// acceptRedirects is overwritten by the kernel whenever ip_forward changes (inet_forward_change).
const acceptRedirects = "net.ipv4.conf.all.accept_redirects"

// PrepareUndo announces that the current settings are about to be rolled back. The shared sysctls that they have turned on are then
// turned off again, because those may be what has stopped traffic.
func (r *Reconciler) PrepareUndo() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.undone = r.turnedOn
}

// ImplicitConntrack reports whether conntrack is on because of source NAT, which may have been removed since.
func (r *Reconciler) ImplicitConntrack() bool {
	own, _, _ := readOriginals(r.Ledger, r.Identity) // a pass reports the error
	_, recorded := own[fieldSourceNAT]
	return recorded
}

// restorable returns the values to which the settings return when they are no longer configured.
func (r *Reconciler) restorable(o originals) numbers {
	r.mu.Lock()
	defer r.mu.Unlock()

	n := o.numbers()
	maps.DeleteFunc(n, func(f field, original int) bool {
		wouldTurnOff := slices.Contains(shared, f) && original == 0
		return wouldTurnOff && !slices.Contains(r.undone, f)
	})
	return n
}

// noteTurnedOn remembers, for PrepareUndo, the shared sysctls that a pass turns on by request.
func (r *Reconciler) noteTurnedOn(actual, requested numbers) {
	r.mu.Lock()
	defer r.mu.Unlock()

	for _, f := range shared {
		if actual[f] == 0 && requested[f] != 0 && !slices.Contains(r.turnedOn, f) {
			r.turnedOn = append(r.turnedOn, f)
		}
	}
}

// trackImplicitConntrack keeps the ledger's entry for ImplicitConntrack, from the pass that turns conntrack on for source NAT until
// it is off or configured explicitly.
func (r *Reconciler) trackImplicitConntrack(o originals, needed needs, actual, requested numbers) error {
	original, hasChanged := o[sysctlConntrack]
	_, isExplicit := requested[sysctlConntrack]
	isOurs := hasChanged && original.Value == 0 && actual[sysctlConntrack] != 0 && !isExplicit

	entry := Original{Machine: r.Identity, Field: string(fieldSourceNAT)}
	switch _, isRecorded := o[fieldSourceNAT]; {
	case isRecorded && !isOurs:
		return r.Ledger.Forget(entry)
	case !isRecorded && isOurs && needed.sourceNAT:
		return r.Ledger.Record(entry)
	}
	return nil
}

// setSysctl writes a sysctl, and nothing else that the host's operator has chosen.
func (r *Reconciler) setSysctl(f field, value int) error {
	if f != sysctlIPForward {
		return r.Machine.SetSysctl(f.key(), value)
	}

	accepts, err := r.Machine.Sysctl(acceptRedirects)
	if err != nil {
		return fmt.Errorf("read %s: %w", acceptRedirects, err)
	}
	return errors.Join(r.Machine.SetSysctl(f.key(), value), r.Machine.SetSysctl(acceptRedirects, accepts))
}
