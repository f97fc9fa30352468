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

// acceptRedirects is overwritten by the kernel whenever ip_forward changes (inet_forward_change).
const acceptRedirects = "net.ipv4.conf.all.accept_redirects"

// Undoing announces that a write is rolled back until done is called. A shared sysctl that the write has changed then returns to
// its previous value, because it may be what has stopped traffic.
func (r *Reconciler) Undoing() (done func()) {
	r.undos.Add(1)
	return func() { r.undos.Add(-1) }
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
			} else if r.wasOnlyImplicit(ctx, o, f) {
				n[f] = 0
			}
		}
	}
	return n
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
