package serving

import (
	"maps"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// This file judges the replication between the databases behind a VIP. It has no part in an election, because every replica
// loses its source at the moment when it must take over.

const fixNotReplicating = "repair its replication, or a takeover loses the writes that it lacks"

// trackedDatabase returns the first check script of an instance that reports on replication, or "".
func trackedDatabase(s *spec.Snapshot, v spec.VRRPInstance) string {
	for _, name := range slices.Sorted(maps.Keys(v.TrackScripts)) {
		if !v.TrackScripts[name].Inverse && s.CheckScripts[name].Status.Replica.State != "" {
			return name
		}
	}
	return ""
}

// missesWrites reports whether a database is known not to get the writes of the holder's database.
func missesWrites(database, holder spec.CheckScriptState) bool {
	if database.Replica.State != spec.ReplicaUnconfigured {
		return database.Replica.IsBroken()
	}

	// Writable servers of which none has a source may share their data in another way, as NDB Cluster does.
	holderHasSource := holder.Replica.State == spec.ReplicaRunning || holder.Replica.IsBroken()
	return database.Standby || holderHasSource
}

// Replicates returns No if a director's database misses the writes that the holder's database is accepting.
func Replicates(s, holder *spec.Snapshot, v spec.VRRPInstance) spec.Answer {
	name := trackedDatabase(s, v)
	here, there := s.CheckScripts[name].Status, holder.CheckScripts[name].Status

	acceptsWrites := there.Passing && !there.IsAboutToFail()
	if acceptsWrites && missesWrites(here, there) {
		return no(NotReplicating, "its database does not replicate")
	}
	return yes()
}

// reviewReplicas adds a problem for each database that misses writes, even if another backup makes the VIP redundant. One whose
// state is unknown gets only advice, because the check's user is not required to have any privilege.
func (v vip) reviewReplicas(verdict *VIPVerdict) {
	holder := v.strongestMembers()[0].director

	for _, m := range v.members {
		name := trackedDatabase(v.Cluster[m.director], v.instanceOf(m).Spec)
		database := v.Cluster[m.director].CheckScripts[name].Status
		link := database.Replica

		warning := func(code spec.WarningCode, finding string) spec.Warning {
			message := "the database on " + m.director + " " + finding + ": " + link.Detail
			return spec.Warning{Code: code, Object: v.subject, Message: message, Fix: link.Fix, Step: spec.Step{Host: m.director}}
		}
		isHolder := m.director == holder

		switch {
		case isHolder && link.State == spec.ReplicaUnconfigured:
			// The writer needs no source.
		case isHolder && link.State == spec.ReplicaDisconnected && verdict.Redundant.Verdict != spec.VerdictYes:
			// Its source is a backup whose failure is already reported.
		case missesWrites(database, v.Cluster[holder].CheckScripts[name].Status):
			verdict.Problems = append(verdict.Problems, warning(spec.WarningReplicationStopped, "does not replicate"))
		case link.State == spec.ReplicaUnknown, link.State == spec.ReplicaUnconfigured:
			verdict.Advice = append(verdict.Advice, warning(spec.WarningReplicationUnknown, "is not known to replicate"))
		}
	}
}

// WritableTrackers returns the check scripts by which an instance or its sync group selects one of several writable MySQL servers.
func WritableTrackers(s *spec.Snapshot, instance spec.VRRPInstance) (names []string) {
	for _, v := range SyncGroup(s, instance) {
		for _, name := range slices.Sorted(maps.Keys(v.TrackScripts)) {
			if check := s.CheckScripts[name].Spec.MySQL; check != nil && check.Role == spec.RoleWritable && !v.TrackScripts[name].Inverse {
				names = append(names, name)
			}
		}
	}
	return names
}
