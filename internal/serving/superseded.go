package serving

import (
	"maps"
	"net/netip"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const fixSuperseded = "make that database a replica of the current primary"

// primaryTrackers returns the check scripts by which the VIPs of some instances follow a primary database, in order.
func primaryTrackers(s *spec.Snapshot, instances ...spec.VRRPInstance) (names []string) {
	for _, v := range instances {
		for _, name := range slices.Sorted(maps.Keys(v.TrackScripts)) {
			if script := s.CheckScripts[name].Spec; !v.TrackScripts[name].Inverse && script.SelectsPrimary() {
				names = append(names, name)
			}
		}
	}
	return names
}

// superseded returns No if an instance's database passes as a primary although its replica has been promoted, and otherwise
// the zero value. This is not part of LocalService, which can move a VIP without yield_on.
func superseded(s *spec.Snapshot, v spec.VRRPInstance) spec.Answer {
	for _, name := range primaryTrackers(s, v) {
		if state := s.CheckScripts[name].Status; state.Passing && state.SupersededBy != "" {
			detail := "its database is superseded, because " + state.FenceCause()
			return spec.Answer{Verdict: spec.VerdictNo, Reason: Superseded, Detail: detail}
		}
	}
	return spec.Answer{}
}

// RivalPrimary returns why a move of an instance's VIPs to a director may lose the writes on another one, or "".
func RivalPrimary(s, other *spec.Snapshot, v spec.VRRPInstance) string {
	for _, name := range primaryTrackers(s, SyncGroup(s, v)...) {
		here, there := s.CheckScripts[name].Status, other.CheckScripts[name].Status
		if here.Passing && there.Passing && there.SupersededBy == "" {
			return "the database on " + other.Name + " is a primary too, and is not known to be superseded"
		}
	}
	return ""
}

// RequiresPrimary reports whether an instance is in fault unless its database is a primary.
func RequiresPrimary(s *spec.Snapshot, instance spec.VRRPInstance) bool {
	return slices.ContainsFunc(SyncGroup(s, instance), func(v spec.VRRPInstance) bool {
		return slices.ContainsFunc(primaryTrackers(s, v), func(name string) bool { return v.TrackScripts[name].Weight == 0 })
	})
}

// FollowsPrimary reports whether an instance or its sync group tracks the role of a database.
func FollowsPrimary(s *spec.Snapshot, instance spec.VRRPInstance) bool {
	return len(primaryTrackers(s, SyncGroup(s, instance)...)) > 0
}

// keepsWrites reports whether a VIP can move to a director without sending writes to a former or doubtful primary, or to
// a database that lacks earlier ones.
func (c Cluster) keepsWrites(director string, vip netip.Addr) spec.Answer {
	s := c[director]
	for _, name := range slices.Sorted(maps.Keys(s.VRRPInstances)) {
		v := s.VRRPInstances[name].Spec
		if !includes(v, vip) {
			continue
		}
		if former := superseded(s, v); former.Verdict != "" {
			return no(Superseded, former.Detail)
		}

		for _, holder := range c.names() {
			if holder == director || !Holds(c[holder], vip) {
				continue
			}
			if rival := RivalPrimary(s, c[holder], v); rival != "" {
				return no(SecondPrimary, rival)
			}
			if answer := Replicates(s, c[holder], v); answer.Verdict != spec.VerdictYes {
				return answer
			}
		}
	}
	return yes()
}
