package serving

import (
	"fmt"
	"maps"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// What a witness has seen counts for whether clients are served. It never counts for whether a director can serve, so it
// moves no VIP.

// witnessed returns Yes, unless a director's witness contradicts that.
func witnessed(path spec.Answer, director string) spec.Answer {
	switch {
	case path.Verdict == spec.VerdictUnknown && path.Reason == PathFails:
		return unknown(PathFails, path.Detail).On(director)
	case path.Reason == VIPRefuses:
		return unknown(VIPRefuses, path.Detail).On(director)
	case path.Verdict != spec.VerdictNo:
		return yes()
	case path.Reason == PathLossy, path.Reason == WitnessIsolated:
		return unknown(path.Reason, path.Detail).On(director)
	}
	return no(path.Reason, path.Detail).On(director)
}

// servicePath returns what a director's witness has seen of a service.
func (j *judge) servicePath(director, name string) spec.Answer {
	s := j.Cluster[director]
	return s.VirtualServers[j.nameOn(s, name)].Status.Path
}

// unverifiedNotes names the served objects that have no witness, grouped by the reason.
func unverifiedNotes(report *spec.Serving) (notes []string) {
	names := map[string][]string{}
	for _, kind := range spec.JudgedKinds() {
		verdicts := report.Verdicts(kind)
		for _, name := range slices.Sorted(maps.Keys(verdicts)) {
			v := verdicts[name]
			lacksSomePorts := v.Path.Verdict == spec.VerdictYes && v.Path.Detail != ""
			incomplete := v.Path.Verdict == spec.VerdictUnknown || lacksSomePorts
			if incomplete && v.Served.Verdict == spec.VerdictYes {
				names[v.Path.Detail] = append(names[v.Path.Detail], name)
			}
		}
	}

	for _, why := range slices.Sorted(maps.Keys(names)) {
		notes = append(notes, fmt.Sprintf("the clients' path to %s is unverified: %s", spec.FirstFew(slices.Compact(names[why])), why))
	}
	return notes[:min(maxListed, len(notes))]
}
