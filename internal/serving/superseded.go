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
			return spec.Answer{Verdict: spec.VerdictNo, Reason: string(Superseded), Detail: detail}
		}
	}
	return spec.Answer{}
}

// reviewFences names the ways out for a superseded database, in the gravest problem that it causes.
func (v vip) reviewFences(verdict *VIPVerdict) {
	causesOutage := verdict.Served.Reason == NoHolder || verdict.Served.Reason == Superseded
	isConsequence := func(w spec.Warning) bool {
		return w.Code == spec.WarningMultiplePrimaries || w.Code == spec.WarningNotServed && causesOutage
	}

	for _, m := range slices.Concat(v.strongestMembers(), v.members) {
		instance, database := v.fenceOf(m)
		if instance == "" {
			continue
		}

		fix := fixFence(m.director, instance, database)
		if i := slices.IndexFunc(verdict.Problems, isConsequence); i >= 0 {
			verdict.Problems[i].Fix, verdict.Problems[i].Step = fix, spec.Step{}
		} else if verdict.Served.Reason == Unreachable {
			// The other host may be gone for good.
			message := "it is not known to be served: the database on " + m.director + " is superseded, because " + database.FenceCause()
			verdict.Problems = append(verdict.Problems, spec.Warning{Code: spec.WarningServingUnknown, Object: v.subject, Message: message, Fix: fix})
		}
		return
	}
}

// fenceOf returns the instance in a member's sync group that tracks a running, superseded database, or "".
func (v vip) fenceOf(m member) (instance string, database spec.CheckScriptState) {
	if v.subject.Kind != spec.KindVRRPInstance {
		return "", database
	}

	s, own := v.Cluster[m.director], v.instanceOf(m).Spec
	for _, script := range primaryTrackers(s, SyncGroup(s, own)...) {
		database = s.CheckScripts[script].Status
		if !database.Passing || database.SupersededBy == "" {
			continue
		}

		for _, name := range slices.Concat([]string{m.name}, slices.Sorted(maps.Keys(s.VRRPInstances))) {
			if slices.Contains(primaryTrackers(s, s.VRRPInstances[name].Spec), script) {
				return name, database
			}
		}
	}
	return "", database
}

func fixFence(director, instance string, database spec.CheckScriptState) string {
	remedy := "a replica of that on " + database.SupersededBy
	if database.RestartedWritable {
		remedy = "a read-only replica again, and save that in its configuration"
	}

	return spec.FixByRunning("make the database on "+director+" "+remedy+"; to reinstate it instead, and lose the writes that only "+
		database.SupersededBy+" has, stop the database there and run on "+director, "lvs-agent unfence "+instance)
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
func (c Cluster) keepsWrites(director string, vip netip.Addr) Answer {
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
			if answer := Replicates(s, c[holder], v); answer.Verdict != Yes {
				return answer
			}
		}
	}
	return yes()
}
