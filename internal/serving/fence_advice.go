package serving

import (
	"fmt"
	"maps"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// fence is a running, superseded database.
type fence struct {
	director, instance, script string
	check                      spec.CheckScript
	database                   spec.CheckScriptState
}

// reviewFences names the ways out for a superseded database, in the gravest problem that it causes.
func (v vip) reviewFences(verdict *VIPVerdict) {
	causesOutage := verdict.Served.Reason == NoHolder || verdict.Served.Reason == Superseded
	isConsequence := func(w spec.Warning) bool {
		return w.Code == spec.WarningMultiplePrimaries || w.Code == spec.WarningNotServed && causesOutage
	}

	for _, m := range slices.Concat(v.strongestMembers(), v.members) {
		f, found := v.fenceOf(m)
		if !found {
			continue
		}

		if i := slices.IndexFunc(verdict.Problems, isConsequence); i >= 0 {
			verdict.Problems[i].Fix, verdict.Problems[i].Step = f.fix(), f.step(v.Cluster)
		} else if verdict.Served.Reason == Unreachable {
			// The other host may be gone for good.
			w := notServed(v.subject, unknown(Superseded, "the database on "+m.director+" is superseded, because "+f.database.FenceCause()))[0]
			w.Fix, w.Step = f.fix(), f.step(v.Cluster)
			verdict.Problems = append(verdict.Problems, w)
		}
		return
	}
}

// fenceOf finds the fence on a database that a member's sync group tracks.
func (v vip) fenceOf(m member) (_ fence, found bool) {
	if v.subject.Kind != spec.KindVRRPInstance {
		return fence{}, false
	}

	s, own := v.Cluster[m.director], v.instanceOf(m).Spec
	for _, script := range primaryTrackers(s, SyncGroup(s, own)...) {
		check := s.CheckScripts[script]
		if !check.Status.Passing || check.Status.SupersededBy == "" {
			continue
		}

		for _, name := range slices.Concat([]string{m.name}, slices.Sorted(maps.Keys(s.VRRPInstances))) {
			if slices.Contains(primaryTrackers(s, s.VRRPInstances[name].Spec), script) {
				return fence{director: m.director, instance: name, script: script, check: check.Spec, database: check.Status}, true
			}
		}
	}
	return fence{}, false
}

// rejoin returns how to end the fence without losing a write.
func (f fence) rejoin() string {
	remedy := "a replica of that on " + f.database.SupersededBy
	switch {
	case f.check.MySQL != nil:
		// A MySQL replica stays writable, and so keeps passing as a primary.
		remedy += ", set read_only = ON, and save that in its configuration"
	case f.database.RestartedWritable:
		remedy = "a read-only replica again, and save that in its configuration"
	}
	return "make the database on " + f.director + " " + remedy
}

func (f fence) unfence() string { return "lvs-agent unfence " + f.instance }

func (f fence) fix() string {
	return spec.FixByRunning(f.rejoin()+"; to reinstate it instead, and lose the writes that only "+
		f.database.SupersededBy+" has, stop the database there and run on "+f.director, f.unfence())
}

// step offers unfence only if the successor is known to have stopped. One that is merely silent may be accepting writes.
func (f fence) step(c Cluster) spec.Step {
	successor := f.database.SupersededBy
	databaseOn := func(director string) spec.CheckScriptState {
		if c[director] == nil {
			return spec.CheckScriptState{}
		}
		return c[director].CheckScripts[f.script].Status
	}
	isOtherPrimary := func(director string) bool { return director != f.director && databaseOn(director).Passing }

	switch {
	case slices.ContainsFunc(c.names(), isOtherPrimary):
		return spec.Inspect(f.rejoin(), spec.AgentLogCommand).On(f.director)
	case databaseOn(successor).Stopped:
		condition := fmt.Sprintf("start the database on %s. If it will stay stopped, and you accept that any writes missing from %s are lost",
			successor, f.director)
		return spec.Offer(condition, f.unfence()).On(f.director)
	}
	return spec.Inspect("check "+successor+" and its database, which may have newer writes", spec.ListenersCommand).On(successor)
}
