package ipvssettings

import (
	"context"
	"errors"
	"fmt"
)

// This file has the sysctls that the agent shares with other programs. Docker and kube-proxy turn them on once, when they start,
// and stop working if they are turned off. Nothing shows whether such a program has started since the agent turned one on, so
// removing the setting leaves it on. Its original value stays in the ledger until it is off again.

var shared = []field{sysctlIPForward, sysctlIPv6Forward, sysctlConntrack}

// fieldSourceNAT is the field of a ledger entry which records that source NAT has turned conntrack on.
const fieldSourceNAT field = "source_nat"

// acceptRedirects is overwritten by the kernel whenever ip_forward changes (inet_forward_change).
const acceptRedirects = "net.ipv4.conf.all.accept_redirects"

// Undoing announces that a write is rolled back until done is called. A shared sysctl that the write has changed then returns to
// its previous value, because it may be what has stopped traffic.
func (r *Reconciler) Undoing() (done func()) {
	r.undos.Add(1)
	return func() { r.undos.Add(-1) }
}

// ImplicitConntrack reports whether conntrack is on because of source NAT, which may have been removed since.
func (r *Reconciler) ImplicitConntrack() bool {
	own, _, _ := readOriginals(r.Ledger, r.Identity) // a pass reports the error
	_, recorded := own[fieldSourceNAT]
	return recorded
}

// restorable returns the values to which the settings return when they are no longer configured. The caller holds pass.
func (r *Reconciler) restorable(ctx context.Context, o originals, actual, configured numbers) numbers {
	n := o.numbers()
	for _, f := range shared {
		if n[f] == 0 {
			delete(n, f)
		}

		previous, wasConfigured := r.previous[f]
		switch _, isConfigured := configured[f]; {
		case isConfigured && !wasConfigured:
			r.previous[f] = actual[f]
		case !isConfigured && wasConfigured:
			delete(r.previous, f)
			if r.undos.Load() > 0 {
				n[f] = previous
			} else if r.onlySourceNATNeeded(ctx, o, f) {
				n[f] = 0
			}
		}
	}
	return n
}

// onlySourceNATNeeded reports whether a sysctl is conntrack, and only served source NAT. It affects the agent's other services
// too, and no plan warns of it, so it stays on only if another program has IPVS services that may rely on it.
func (r *Reconciler) onlySourceNATNeeded(ctx context.Context, o originals, f field) bool {
	_, isImplicit := o[fieldSourceNAT]
	return f == sysctlConntrack && isImplicit && !r.SharesIPVS(ctx)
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
		return r.writeSysctl(f, value)
	}

	accepts, err := r.Machine.Sysctl(acceptRedirects)
	if err != nil {
		return fmt.Errorf("read %s: %w", acceptRedirects, err)
	}
	return errors.Join(r.Machine.SetSysctl(f.key(), value), r.Machine.SetSysctl(acceptRedirects, accepts))
}
