package overview

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/sets"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// NoLocalProblem is the state of a director that reports nothing itself, in a cluster that has a problem.
const NoLocalProblem = "no local problem"

// Verdict is the first line about some directors: spec.AllIsWell, or what is not. It begins with the services that are not served or
// not redundant. A director's own problems get its name, unless all of those that respond have the same ones.
func (ps Problems) Verdict(directors []spec.ClusterDirector) string {
	if ps.IsWell() {
		return spec.AllIsWell
	}

	alarms := ps.where(Problem.alarms)
	all := alarms.servingPhrases()
	for _, p := range alarms {
		if p.tier == tierPlacement {
			all = append(all, p.Message)
		}
	}

	// A degraded director has no snapshot, so the verdict takes it for unreachable.
	for _, p := range alarms.withCode(spec.WarningDirectorUnreachable) {
		if len(alarms.Of(p.Director).withCode(spec.WarningDegraded)) == 0 {
			all = append(all, p.Director+" cannot be reached")
		}
	}
	return strings.Join(append(all, alarms.directorPhrases(spec.Cluster{Directors: directors}.Reachable())...), "; ")
}

// StateOf counts the problems of a reachable director.
func (ps Problems) StateOf(director string) string {
	if ps.IsWell() {
		return spec.AllIsWell
	}
	return cmp.Or(ps.Of(director).counts(), NoLocalProblem)
}

// servingPhrases has one phrase for each code in the agent's verdict, other than an unreachable director.
func (ps Problems) servingPhrases() (all []string) {
	rest := ps.where(func(p Problem) bool { return p.Source == FromServing && p.Code != spec.WarningDirectorUnreachable })
	take := func(code spec.WarningCode) Problems {
		taken := rest.withCode(code)
		rest = rest.where(func(p Problem) bool { return p.Code != code })
		return taken
	}

	unserved := rest.withCode(spec.WarningNotServed).objectNames()
	for _, kind := range spec.ServingProblems() {
		names := take(kind.Code).objectNames()

		// A virtual server and its VIP often share a name, which cannot be both unserved and in doubt.
		if kind.Code == spec.WarningServingUnknown {
			names = sets.Difference(names, unserved)
		}
		if len(names) > 0 {
			all = append(all, kind.Label+": "+spec.FirstFew(names))
		}
	}

	for _, kind := range []spec.ServingProblem{
		{Code: spec.WarningDefaultRouteLost, Label: "default route lost on"}, {Code: spec.WarningKeepalivedRuns, Label: "keepalived runs on"},
	} {
		if directors := take(kind.Code).directors(); len(directors) > 0 {
			all = append(all, kind.Label+" "+spec.FirstFew(directors))
		}
	}
	return appendCount(all, len(rest), "other problem", "other problems")
}

// objectNames returns those of the virtual servers first. Objects of different kinds often share a name.
func (ps Problems) objectNames() (names []string) {
	position := func(p Problem) int { return slices.Index(spec.JudgedKinds(), p.Object.Kind) }
	byObject := func(a, b Problem) int {
		return cmp.Or(cmp.Compare(position(a), position(b)), cmp.Compare(a.Object.Name, b.Object.Name))
	}

	seen := map[string]bool{}
	for _, p := range slices.SortedFunc(slices.Values(ps), byObject) {
		if !seen[p.Object.Name] {
			seen[p.Object.Name] = true
			names = append(names, p.Object.Name)
		}
	}
	return names
}

func (ps Problems) directors() (names []string) {
	for _, p := range ps {
		if !slices.Contains(names, p.Director) {
			names = append(names, p.Director)
		}
	}
	return names
}

// directorPhrases has one phrase for the directors with the same counts.
func (ps Problems) directorPhrases(responding []spec.ClusterDirector) (all []string) {
	having := map[string][]string{}
	for _, d := range responding {
		if counts := ps.Of(d.Name).counts(); counts != "" {
			if having[counts] == nil {
				all = append(all, counts)
			}
			having[counts] = append(having[counts], d.Name)
		}
	}

	slices.SortFunc(all, func(a, b string) int { return cmp.Compare(having[a][0], having[b][0]) })
	for i, counts := range all {
		if names := having[counts]; len(names) < len(responding) {
			all[i] = strings.Join(names, " and ") + ": " + counts
		}
	}
	return all
}

// countedProblems are those that a director's state names, the worst first. Any other counts as a warning.
var countedProblems = []struct {
	codes []spec.WarningCode
	// many is "" if there is at most one.
	one, many string
}{
	{[]spec.WarningCode{spec.WarningDegraded}, "degraded", ""},
	{[]spec.WarningCode{spec.WarningIPVSMissing}, "no IPVS", ""},
	{[]spec.WarningCode{spec.WarningServiceDown, spec.WarningServiceDegraded}, "virtual server down", "virtual servers down"},
	{[]spec.WarningCode{spec.WarningConnectionLimit}, "virtual server at its connection limit", "virtual servers at their connection limits"},
	{[]spec.WarningCode{spec.WarningInstanceFault}, "VRRP instance in fault", "VRRP instances in fault"},
	{[]spec.WarningCode{spec.WarningServerUnhealthy}, "real server unhealthy", "real servers unhealthy"},
	{[]spec.WarningCode{spec.WarningScriptFailing}, "check script failing", "check scripts failing"},
	{[]spec.WarningCode{spec.WarningAnycastNotAdvertised}, "anycast address not advertised", "anycast addresses not advertised"},
	{[]spec.WarningCode{spec.WarningBGPSession}, "BGP peer down", "BGP peers down"},
	{[]spec.WarningCode{spec.WarningDrift}, "difference from the desired state", "differences from the desired state"},
}

// counts summarizes the alarms of one director, or returns "".
func (ps Problems) counts() string {
	alarms := ps.where(Problem.alarms)
	warnings := len(alarms)

	var all []string
	for _, kind := range countedProblems {
		n := len(alarms.withCode(kind.codes...))
		warnings -= n

		if kind.many == "" && n > 0 {
			all = append(all, kind.one)
		} else {
			all = appendCount(all, n, kind.one, kind.many)
		}
	}
	return strings.Join(appendCount(all, warnings, "warning", "warnings"), ", ")
}

func appendCount(phrases []string, n int, one, many string) []string {
	switch n {
	case 0:
		return phrases
	case 1:
		return append(phrases, "1 "+one)
	}
	return append(phrases, fmt.Sprintf("%d %s", n, many))
}

func (ps Problems) withCode(codes ...spec.WarningCode) Problems {
	return ps.where(func(p Problem) bool { return slices.Contains(codes, p.Code) })
}
