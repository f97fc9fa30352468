package overview

import (
	"cmp"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Problem is something wrong with the cluster or with one of its directors. It always has a code.
type Problem struct {
	spec.Warning
	Severity spec.Severity
	Source   Source
	// Text is the Message of a director's problem, with the name of its object.
	Text string
	// Implied means that another problem already describes it. It counts in the verdict, but is not listed or taken for a cause.
	Implied bool

	tier tier
	// isWarning distinguishes a warning of the agent from the state of an object.
	isWarning bool
}

// Source is where a problem was found.
type Source int

const (
	// FromServing is the verdict of an agent on the cluster's services.
	FromServing Source = iota
	// FromComparison is a comparison of the directors' statuses.
	FromComparison
	// FromDirector is the status of the problem's Director.
	FromDirector
)

// tier orders problems, the most urgent first.
type tier int

// A director that is away or degraded explains most other problems, but not an outage on one that responds.
const (
	tierOutage tier = iota
	tierDegraded
	// A director cannot judge its partners while its own link is down.
	tierLink
	tierUnreachable
	// A partner that is away explains a duplicate address or a lost neighbor, which explain much else.
	tierNetwork
	// tierForwarding has the drift that can explain an outage, and then the real servers that do not respond.
	tierForwarding
	// Stopped replication is the cause of the lost redundancy that comes with it.
	tierReplication
	tierCluster
	tierLocal
	// tierPast has what may have ended.
	tierPast
	// Any other problem explains why a VIP is misplaced.
	tierPlacement
)

// Problems are in the order in which to attend to them. The verdict, the cause, the page and doctor are views of them.
type Problems []Problem

// ProblemsOf returns everything that is wrong with a cluster.
func ProblemsOf(c spec.Cluster) Problems {
	all := slices.Concat(servingProblems(c), unreadDirectors(c), localProblems(c))
	all = append(all, placementProblems(c, all)...)
	if all.IsWell() {
		return all
	}
	all = append(all, networkFaults(c)...)

	// A definite cause on a director comes before the outage that is its symptom.
	for i, p := range all {
		if p.tier == tierOutage && slices.ContainsFunc(all, p.isSymptomOf) {
			all[i].tier = tierCluster
		}
	}

	slices.SortStableFunc(all, func(a, b Problem) int { return cmp.Compare(a.tier, b.tier) })
	return all
}

func newProblem(w spec.Warning, source Source, t tier) Problem {
	return Problem{Warning: w, Severity: w.Code.Severity(), Source: source, Text: w.Message, tier: t}
}

func (p Problem) alarms() bool { return p.Severity > spec.Notice }

// IsWell reports whether no problem alarms.
func (ps Problems) IsWell() bool { return !slices.ContainsFunc(ps, Problem.alarms) }

// Sign returns SignBad if there is evidence that clients are affected, and SignWarn for any other alarm.
func (ps Problems) Sign() Sign {
	switch {
	case ps.IsWell():
		return SignOK
	case slices.ContainsFunc(ps, func(p Problem) bool { return p.Severity == spec.Outage }):
		return SignBad
	}
	return SignWarn
}

// Listed omits the problems that others imply.
func (ps Problems) Listed() Problems { return ps.where(func(p Problem) bool { return !p.Implied }) }

// Warnings returns the warnings of the directors, other than those that the agent's verdict repeats.
func (ps Problems) Warnings() (all spec.Warnings) {
	for _, p := range ps.Listed() {
		if p.isWarning {
			all = append(all, p.Warning)
		}
	}
	return all
}

// Of returns those that a director reports about itself.
func (ps Problems) Of(director string) Problems {
	return ps.where(func(p Problem) bool { return p.Source == FromDirector && p.Director == director })
}

// SeenFrom returns those that count in the status of one director. A fault of a partner's host or network remains as a notice,
// because it may be the cause. An empty configuration counts on every director, because all of them have it.
func (ps Problems) SeenFrom(director string) (seen Problems) {
	for _, p := range ps {
		switch {
		case p.Source == FromServing, p.Source == FromDirector && p.Director == director, p.Code == spec.WarningUnconfigured:
			seen = append(seen, p)
		case p.Source == FromDirector && p.tier < tierLocal:
			p.Severity = spec.Notice
			seen = append(seen, p)
		}
	}
	return seen
}

func (ps Problems) where(keep func(Problem) bool) (kept Problems) {
	for _, p := range ps {
		if keep(p) {
			kept = append(kept, p)
		}
	}
	return kept
}
