package ipvssettings

import "fmt"

// This file has expire_nodest_conn. It applies to all services, so the balancer changes it for the moment of a write that needs the
// other value. Reconciler.expiry is held meanwhile, so that no pass takes that value for the host's, or overwrites it.

// ExpiresConnections reports whether the kernel expires the connections of a removed real server.
func (r *Reconciler) ExpiresConnections() bool { return r.isOn(sysctlExpireNodestConn) }

// HostExpiresConnections reports whether the host's operator or kube-proxy has turned the sysctl on.
func (r *Reconciler) HostExpiresConnections() bool {
	// A pass records the original value before it writes, so the ledger is read last.
	if !r.ExpiresConnections() {
		return false
	}

	own, _, _ := readOriginals(r.Ledger, r.Identity) // a pass reports the error
	original, hasChanged := own[sysctlExpireNodestConn]
	return !hasChanged || original.Value != 0 || r.HasKubeProxy()
}

// MayChangeExpiry reports whether the sysctl may change for a moment. It may not if it is configured, or on without being derived.
func (r *Reconciler) MayChangeExpiry() bool {
	r.mu.Lock()
	_, isConfigured := requested(r.desired)[sysctlExpireNodestConn]
	isDerived := r.derivesExpiry
	r.mu.Unlock()

	return isDerived || !isConfigured && !r.ExpiresConnections()
}

// Expiring calls remove with the sysctl on. Since Linux 5.9, that expires the connections of all removed servers. A server has to
// leave even if the sysctl cannot be written.
func (r *Reconciler) Expiring(remove func()) {
	if err := r.withExpiry(1, remove); err != nil {
		remove()
	}
}

// Preserving calls reorder with the sysctl off, so that servers can leave the table and return with their connections. After an
// error, it has not called reorder.
func (r *Reconciler) Preserving(reorder func()) error { return r.withExpiry(0, reorder) }

func (r *Reconciler) withExpiry(value int, write func()) error {
	r.expiry.Lock()
	defer r.expiry.Unlock()

	key := sysctlExpireNodestConn.key()
	before, err := r.Machine.Sysctl(key)
	if err != nil || before == value {
		write() // a sysctl that cannot be read is not one that the agent has set
		return nil
	}

	if err := r.Machine.SetSysctl(key, value); err != nil {
		return fmt.Errorf("set %s to %d: %w", key, value, err)
	}
	write()

	if err := r.Machine.SetSysctl(key, before); err != nil {
		r.Log.Warn("cannot restore a sysctl", "name", key, "error", err)
	}
	return nil
}

// readSysctl returns the lasting value of a sysctl.
func (r *Reconciler) readSysctl(f field) (int, error) {
	defer r.excludeMomentaryValue(f)()
	return r.Machine.Sysctl(f.key())
}

// writeSysctl sets the lasting value of a sysctl.
func (r *Reconciler) writeSysctl(f field, value int) error {
	defer r.excludeMomentaryValue(f)()
	return r.Machine.SetSysctl(f.key(), value)
}

func (r *Reconciler) excludeMomentaryValue(f field) (done func()) {
	if f != sysctlExpireNodestConn {
		return func() {}
	}
	r.expiry.Lock()
	return r.expiry.Unlock
}
