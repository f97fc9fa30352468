package ipvssettings

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
)

// This file has the daemons of derived connection sync. Nobody has asked for them, so they give way to any other daemon, fail no
// pass and are never drift. Their parameters identify them, so they need no entry in the ledger.

const (
	syncPorts = "net.ipv4.vs.sync_ports"
	// syncVersion is that of the protocol that the agent reads.
	syncVersion = 1
)

// DerivedDaemons is the state of those daemons. It is zero if they are not needed, and before the first attempt to start them.
type DerivedDaemons struct {
	Running bool
	// Obstacle is why they cannot run.
	Obstacle string
}

// DerivedDaemons returns the result of the last pass.
func (r *Reconciler) DerivedDaemons() DerivedDaemons {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.derived
}

// splitDaemons separates the daemons of derived sync from all others.
func splitDaemons(kernel ipvs.Settings) (derived, others daemons) {
	master, backup := ipvs.LoopbackDaemons()
	others = daemons{kernel.Master, kernel.Backup}

	master.MaxLength = 0 // another version of the agent may have chosen any
	if runsAs(kernel.Master, &master) {
		derived.master, others.master = kernel.Master, nil
	}
	if runsAs(kernel.Backup, &backup) {
		derived.backup, others.backup = kernel.Backup, nil
	}
	return derived, others
}

// convergeDerived starts or stops the daemons, and reports whether they run. The caller holds pass.
func (r *Reconciler) convergeDerived(ctx context.Context, needed bool, actual settings) (running bool) {
	var state DerivedDaemons
	if needed {
		state.Obstacle = obstacleToDerived(actual)
	}

	// keepalived starts a daemon at its next change of state, which fails beside ours.
	if needed && state.Obstacle == "" && r.KeepalivedSyncs() {
		state.Obstacle = "keepalived runs with lvs_sync_daemon"
	}

	// The master daemon keeps the source address that the kernel has chosen at its start, and cannot send without it. The
	// obstacle also ends the session, so that the next one reads the connections that were not reported.
	current := actual.derived
	if master := current.master; master != nil && r.Machine.SendsFromLostAddress(netip.AddrPortFrom(master.Group, master.Port)) {
		state.Obstacle = "the sync daemons are restarting, because the host's address has changed"
		defer r.Trigger()
	}

	// The agent would discard every message.
	version, hasVersion := actual.numbers[sysctlSyncVersion]
	if needed && state.Obstacle == "" && hasVersion && version != syncVersion && !r.mayTuneSync(actual.numbers) {
		state.Obstacle = fmt.Sprintf("%s is %d, and the agent cannot write it", sysctlSyncVersion.key(), version)
	}

	if needed && state.Obstacle == "" {
		if err := r.startDerived(ctx, &current); err != nil {
			state.Obstacle = "the kernel's sync daemons do not start: " + err.Error()
		}
	}

	state.Running = needed && state.Obstacle == ""
	if !state.Running {
		r.stopDerived(ctx, current)
	}
	r.setDerived(state)
	return state.Running
}

func obstacleToDerived(actual settings) string {
	other := cmp.Or(actual.daemons.master, actual.daemons.backup)

	switch {
	case actual.noIPVS != nil:
		return actual.noIPVS.Error()
	case other != nil:
		return fmt.Sprintf("another sync daemon, such as keepalived's, runs on %s", other.Interface)
	case actual.numbers[sysctlBackupOnly] != 0:
		return sysctlBackupOnly.key() + " is on, so a sync daemon would stop all balancing"
	}
	return ""
}

// startDerived starts those that are missing from running, and adds them.
//
// The kernel spreads its messages over as many ports as sync_ports specifies when the first daemon starts, and the agent reads one.
func (r *Reconciler) startDerived(ctx context.Context, running *daemons) error {
	isKnownToWork := r.DerivedDaemons().Running && running.master != nil && running.backup != nil
	if isKnownToWork {
		return nil
	}

	if ports, err := r.Machine.Sysctl(syncPorts); err == nil && ports > 1 {
		if err := r.Machine.SetSysctl(syncPorts, 1); err != nil {
			return fmt.Errorf("%s is %d, and the agent cannot write it: %w", syncPorts, ports, err)
		}
		defer func() {
			if err := r.Machine.SetSysctl(syncPorts, ports); err != nil {
				r.Log.Warn("cannot restore a sysctl", "name", syncPorts, "error", err)
			}
		}()

		// Nothing shows how many ports the daemons of a previous agent use.
		r.stopDerived(ctx, *running)
		*running = daemons{}
	}

	master, backup := ipvs.LoopbackDaemons()

	if !runsAs(running.master, &master) {
		r.stopDerived(ctx, daemons{master: running.master})
		running.master = nil
	}
	if running.backup == nil {
		if err := r.IPVS.StartDaemon(ctx, backup); err != nil {
			return err
		}
		running.backup = &backup
	}
	if running.master == nil {
		if err := r.IPVS.StartDaemon(ctx, master); err != nil {
			return err
		}
		running.master = &master
	}
	return nil
}

func (r *Reconciler) stopDerived(ctx context.Context, running daemons) {
	for _, d := range running.slots() {
		if d == nil {
			continue
		}
		if err := r.IPVS.StopDaemon(ctx, *d); err != nil {
			r.Log.Warn("cannot stop a sync daemon; retrying", "state", d.State.String(), "interface", d.Interface, "error", err)
		}
	}
}

// StopDerivedMaster stops the master daemon of a suspended Reconciler, for a successor that would not recognize it. Call undo before
// Continue, so that the next session reads the connections that were not reported meanwhile.
func (r *Reconciler) StopDerivedMaster(ctx context.Context) (undo func()) {
	if !r.DerivedDaemons().Running {
		return func() {}
	}

	master, _ := ipvs.LoopbackDaemons()
	r.stopDerived(ctx, daemons{master: &master})
	return func() {
		r.setDerived(DerivedDaemons{Obstacle: "the sync daemons are restarting after a failed upgrade"})
	}
}

func (r *Reconciler) setDerived(state DerivedDaemons) {
	r.mu.Lock()
	changed := r.derived != state
	r.derived = state
	r.mu.Unlock()

	if changed {
		r.DerivedSyncChanged()
	}
}

// derivedSyncSysctls returns the sysctls with which the kernel reports every connection, in the format that the agent reads.
func derivedSyncSysctls() numbers {
	return numbers{
		sysctlSyncRefresh: int(defaultRefresh / time.Second), sysctlSyncPeriod: 0,
		sysctlSyncVersion: syncVersion, sysctlSyncPersistMode: 0,
	}
}

// mayTuneSync reports whether the sysctls of the daemons can be written. A container often has them read-only, and sync then works
// with the kernel's defaults.
func (r *Reconciler) mayTuneSync(actual numbers) bool {
	isTuned := true
	for f, value := range derivedSyncSysctls() {
		isTuned = isTuned && actual[f] == value
	}

	refresh, present := actual[sysctlSyncRefresh]
	return present && (isTuned || r.writeSysctl(sysctlSyncRefresh, refresh) == nil)
}

// tunesDerivedSync reports whether a field of desired settings is set only for derived sync.
func (s settings) tunesDerivedSync(f field) bool {
	_, isForSync := derivedSyncSysctls()[f]
	return s.tunedForDerivedSync && isForSync
}
