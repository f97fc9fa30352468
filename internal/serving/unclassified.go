package serving

import (
	"fmt"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// A command or a process that is tracked without proves_service is unclassified: it may test the service, or express a
// preference. Its failure is evidence of trouble but no proof, so it makes a verdict unknown and moves no VIP.

const fixUnclassified = "repair what the script tests; in a VRRP instance, also set proves_service on its tracker: true if it " +
	"tests the service, or false if it only expresses a preference"

// failingUnclassified returns the unclassified check scripts of a member and its sync group that fail.
func (v vip) failingUnclassified(m member) (names []string) {
	s := v.Cluster[m.director]
	add := func(name string, t spec.Track) {
		script := s.CheckScripts[name]
		if t.IsUnclassified(script.Spec) && script.Status.Known() && !script.Status.Passing {
			names = append(names, name)
		}
	}

	if v.subject.Kind == spec.KindAnycastAddress {
		for _, name := range m.scripts {
			add(name, spec.Track{})
		}
	}
	for _, instance := range RunningGroup(s, v.instanceOf(m)) {
		for name, t := range instance.TrackScripts {
			add(name, t)
		}
	}

	slices.Sort(names)
	return names
}

// holderScripts is Unknown if an unclassified script fails on a holder.
func (v vip) holderScripts(holder member) spec.Answer {
	for _, name := range v.failingUnclassified(holder) {
		passes := func(m member) bool { return v.Cluster[m.director].CheckScripts[name].Status.Passing }

		// A script that favors another director while a witness is served by this one behaves like a preference.
		isPreference := holder.path.Verdict == spec.VerdictYes && slices.ContainsFunc(v.members, passes)
		if !isPreference {
			return v.unproven(holder, name)
		}
	}
	return yes()
}

// backupScripts is Unknown if an unclassified script fails on a backup.
func (v vip) backupScripts(m member) spec.Answer {
	if names := v.failingUnclassified(m); len(names) > 0 {
		return v.unproven(m, names[0])
	}
	return yes()
}

// doubtsBackup reports whether the best other director would take over although its script fails. One in fault would not, and
// reports that itself.
func (v vip) doubtsBackup(redundant spec.Answer) bool {
	isThatBackup := func(m member) bool { return m.director == redundant.Director && m.role == backup }
	return redundant.Reason == TrackerUnproven && slices.ContainsFunc(v.members, isThatBackup)
}

func (v vip) unproven(m member, script string) spec.Answer {
	reason := v.Cluster[m.director].CheckScripts[script].Status.Reason
	return unknown(TrackerUnproven, fmt.Sprintf("check script %s fails: %s", script, reason)).On(m.director)
}
