package ipvssettings

import (
	"maps"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Role is the state of a VRRP instance for the purposes of connection sync.
type Role int

// The roles. RoleUnknown is that of an instance that has not started yet, RoleInactive that of a backup or one in fault.
const (
	RoleUnknown Role = iota
	RoleActive
	RoleInactive
)

// settings holds the actual or desired settings of a host.
type settings struct {
	numbers numbers
	daemons daemons
	// derived has the daemons of derived sync, which daemons omits. Only actual settings have it.
	derived daemons
	// tunedForDerivedSync means that desired settings have the sysctls of those daemons.
	tunedForDerivedSync bool
	// derivedNumbers has the desired sysctls that recommended virtual servers derive.
	derivedNumbers numbers
	// noIPVS is why a host has only the host-wide sysctls.
	noIPVS error
	// forbidden has the sysctls that are not configured and may not be read. Their values are 0.
	forbidden numbers
}

// daemons are the sync daemons; nil is one that does not run.
type daemons struct{ master, backup *ipvs.SyncDaemon }

// slots returns both in a fixed order, so that those of two states can be compared by index.
func (d daemons) slots() [2]*ipvs.SyncDaemon { return [2]*ipvs.SyncDaemon{d.master, d.backup} }

// hasSync reports whether connection sync is configured. v may be nil.
func hasSync(v *spec.IPVSSettings) bool { return v != nil && v.ConnectionSync != nil }

// syncFollowsInstance reports whether the sync daemons depend on the state of a VRRP instance. v may be nil.
func syncFollowsInstance(v *spec.IPVSSettings) bool {
	return hasSync(v) && v.ConnectionSync.Follow != ""
}

// desiredSettings computes the desired settings. A setting that is no longer configured reverts to its restorable value.
// Foreign daemons are preserved unless connection sync is configured.
func desiredSettings(v *spec.IPVSSettings, o originals, restorable numbers, role Role, configured numbers, actual settings) settings {
	desired := settings{numbers: restorable, daemons: actual.daemons}

	// The settings of an unloaded module are gone, and cannot be restored.
	if actual.noIPVS != nil {
		desired.numbers = desired.numbers.hostWide()
	}
	maps.Copy(desired.numbers, configured)

	switch {
	case hasSync(v):
		desired.daemons = syncDaemons(*v.ConnectionSync, role, actual.daemons)
	case o.ownDaemons():
		desired.daemons = daemons{}
	}
	return desired
}

// syncDaemons returns the daemons of connection sync. While the state of the followed instance is unknown, the running
// daemon is kept: an agent that restarts on an active director must not become a backup for a moment.
func syncDaemons(v spec.ConnectionSync, role Role, actual daemons) daemons {
	daemon := func(state ipvs.SyncState) *ipvs.SyncDaemon {
		return &ipvs.SyncDaemon{
			State: state, Interface: v.Interface, ID: uint8(v.SyncID),
			Group: v.Group, Port: uint16(v.Port), TTL: uint8(v.TTL), MaxLength: uint16(v.MaxLength),
		}
	}
	wasActive := actual.master != nil && actual.backup == nil

	switch {
	case v.Follow == "":
		// Directors that are active for different VIPs have to sync in both directions.
		return daemons{master: daemon(ipvs.SyncMaster), backup: daemon(ipvs.SyncBackup)}
	case role == RoleActive, role == RoleUnknown && wasActive:
		return daemons{master: daemon(ipvs.SyncMaster)}
	}
	return daemons{backup: daemon(ipvs.SyncBackup)}
}

// keepForeign returns the settings to write under the policy drift.Report. It is a three-way merge: it applies the desired
// changes since lastApplied, and keeps the actual value of everything else.
func keepForeign(lastApplied *settings, actual, desired settings) settings {
	if lastApplied == nil {
		return desired
	}
	goal := settings{numbers: numbers{}}
	for f, value := range desired.numbers {
		if was, known := lastApplied.numbers[f]; !known || was != value {
			goal.numbers[f] = value
		}
	}

	goal.daemons.master = keepForeignDaemon(lastApplied.daemons.master, actual.daemons.master, desired.daemons.master)
	goal.daemons.backup = keepForeignDaemon(lastApplied.daemons.backup, actual.daemons.backup, desired.daemons.backup)
	return goal
}

func keepForeignDaemon(lastApplied, actual, desired *ipvs.SyncDaemon) *ipvs.SyncDaemon {
	if sameDaemon(lastApplied, desired) && !runsAs(actual, desired) {
		return actual
	}
	return desired
}

// appliedPart returns the last applied state after a partial failure: the new value where the host has it, and otherwise
// the one that was applied before.
func appliedPart(before *settings, actual, desired settings) *settings {
	if before == nil {
		before = &settings{}
	}

	applied := settings{numbers: numbers{}, daemons: before.daemons}
	for f, value := range desired.numbers {
		was, known := before.numbers[f]
		if is, present := actual.numbers[f]; present && is == value {
			was, known = value, true
		}
		if known {
			applied.numbers[f] = was
		}
	}

	if runsAs(actual.daemons.master, desired.daemons.master) {
		applied.daemons.master = desired.daemons.master
	}
	if runsAs(actual.daemons.backup, desired.daemons.backup) {
		applied.daemons.backup = desired.daemons.backup
	}
	return &applied
}

func sameDaemon(a, b *ipvs.SyncDaemon) bool {
	if a == nil || b == nil {
		return a == b
	}
	return *a == *b
}

// runsAs reports whether a daemon matches its desired state. nil means stopped.
func runsAs(actual, desired *ipvs.SyncDaemon) bool {
	if actual == nil || desired == nil {
		return actual == nil && desired == nil
	}
	return actual.Satisfies(*desired)
}
