package overview

import (
	"cmp"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Problem is something wrong with the cluster or with one of its directors.
type Problem struct {
	spec.Warning
	// Grave is set for a failure, as opposed to a risk.
	Grave bool
	// Local means that it comes from the status of its Director, and not from the verdict on the cluster.
	Local bool

	tier tier
}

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
	// Stopped replication is the cause of the lost redundancy that comes with it.
	tierReplication
	tierCluster
	tierLocal
	// tierPast has what may have ended.
	tierPast
)

// Rank returns the problems of a cluster and of the examined directors, in the order in which to attend to them.
func Rank(c spec.Cluster, examined []spec.ClusterDirector) []Problem {
	all := slices.Concat(clusterProblems(c, examined), degradedDirectors(c), networkFaults(c), localProblems(examined))

	// A definite cause on a director comes before the outage that is its symptom.
	for i, p := range all {
		if p.tier == tierOutage && slices.ContainsFunc(all, p.isSymptomOf) {
			all[i].tier = tierCluster
		}
	}

	slices.SortStableFunc(all, func(a, b Problem) int { return cmp.Compare(a.tier, b.tier) })
	return all
}

func clusterProblems(c spec.Cluster, examined []spec.ClusterDirector) (all []Problem) {
	found := c.Serving.AttributedProblems()

	// The report omits a director that rejects the credential, and an older agent has no report.
	for _, director := range examined {
		if director.Status == nil && !found.Contains(director.Unreachable()) {
			found = append(found, director.Unreachable())
		}
	}

	for _, w := range found {
		isGrave := w.Code == spec.WarningNotServed || w.Code == spec.WarningDirectorUnreachable
		all = append(all, Problem{Warning: w, Grave: isGrave, tier: tierOf(w.Code)})
	}
	return all
}

func tierOf(code spec.WarningCode) tier {
	switch code {
	case spec.WarningNotServed, spec.WarningSplitBrain, spec.WarningMultiplePrimaries:
		return tierOutage
	case spec.WarningDirectorUnreachable:
		return tierUnreachable
	case spec.WarningReplicationStopped:
		return tierReplication
	}
	return tierCluster
}

func degradedDirectors(c spec.Cluster) (all []Problem) {
	for _, director := range c.Reachable() {
		if why := director.Status.Degraded; why != "" {
			w := spec.Warning{Director: director.Name, Message: "degraded: " + why, Evidence: why}
			all = append(all, Problem{Warning: w, Grave: true, Local: true, tier: tierDegraded})
		}
	}
	return all
}

func localProblems(examined []spec.ClusterDirector) (all []Problem) {
	for _, find := range localFinders {
		for _, director := range byName(examined) {
			for _, p := range find(director.Status) {
				p.Director, p.Local, p.tier = director.Name, true, tierLocal
				if p.Reason == spec.ReasonNotRecent {
					p.tier = tierPast
				}
				all = append(all, p)
			}
		}
	}
	return all
}
