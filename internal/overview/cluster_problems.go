package overview

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// reportedProblems returns a copy of the problems in the agent's verdict, each with its evidence. It is nil without a verdict.
func reportedProblems(c spec.Cluster) (all spec.Warnings) {
	if c.Serving == nil {
		return nil
	}

	for _, w := range c.Serving.Problems {
		w.Evidence = cmp.Or(w.Evidence, w.Message)
		all = append(all, w)
	}
	return all
}

// servingProblems returns those of the agent's verdict. It explains only the first few objects, and has the codes of all.
func servingProblems(c spec.Cluster) (all Problems) {
	if c.Serving == nil {
		return nil
	}

	explained := reportedProblems(c)
	for _, w := range explained {
		all = append(all, newProblem(w, FromServing, tierOf(w.Code)))
	}

	for _, kind := range spec.JudgedKinds() {
		verdicts := c.Serving.Verdicts(kind)
		for _, name := range slices.Sorted(maps.Keys(verdicts)) {
			for _, code := range verdicts[name].Problems {
				if w := (spec.Warning{Code: code, Object: kind.Named(name)}); !explained.Contains(w) {
					p := newProblem(w, FromServing, tierCluster)
					p.Implied = true
					all = append(all, p)
				}
			}
		}
	}
	return all
}

func tierOf(code spec.WarningCode) tier {
	switch {
	case code.Severity() == spec.Outage:
		return tierOutage
	case code == spec.WarningDirectorUnreachable:
		return tierUnreachable
	case code == spec.WarningReplicationStopped:
		return tierReplication
	}
	return tierCluster
}

// unreadDirectors covers a director that rejects the credential, which the verdict omits, and a cluster without a verdict.
func unreadDirectors(c spec.Cluster) (all Problems) {
	reported := reportedProblems(c)
	for _, d := range c.Directors {
		if d.Status == nil && !reported.Contains(d.Unreachable()) {
			all = append(all, newProblem(d.Unreachable(), FromComparison, tierUnreachable))
		}
	}
	return all
}

// placementProblems returns the VRRP instances that are active on no director or on several, or else an empty configuration.
func placementProblems(c spec.Cluster, others Problems) (all Problems) {
	isExplained := !others.IsWell()
	add := func(w spec.Warning) {
		p := newProblem(w.WithStep(), FromComparison, tierPlacement)
		p.Implied = isExplained
		all = append(all, p)
	}

	for _, name := range spec.NamesIn(c, func(s *spec.Status) map[string]spec.VRRPInstanceStatus { return s.VRRPInstances }) {
		object, on := spec.KindVRRPInstance.Named(name), activeOn(c, name)

		// The verdict reports a split brain among the problems of the instance.
		isReported := c.Serving != nil && c.Serving.VRRPInstances[name].Problems != nil
		switch {
		case len(on) > 1 && !isReported:
			add(spec.Warning{Code: spec.WarningActiveTwice, Object: object, Message: fmt.Sprintf("%s is active on %s", name, strings.Join(on, " and "))})
		case len(on) == 0 && len(c.Directors) > 1 && c.Resigning(name) == "":
			add(spec.Warning{Code: spec.WarningNotActive, Object: object, Message: name + " is not active on any reachable director"})
		}
	}

	if message := unconfigured(c); message != "" && !isExplained {
		add(spec.Warning{Code: spec.WarningUnconfigured, Message: message, Evidence: "no configuration has been applied"})
	}
	return all
}

func activeOn(c spec.Cluster, instance string) (directors []string) {
	for _, d := range c.Directors {
		if d.Status != nil && d.Status.VRRPInstances[instance].State == spec.InstanceActive {
			directors = append(directors, d.Name)
		}
	}
	return directors
}

// unconfigured describes a cluster whose directors are all empty, or returns "". A reinstalled director sees only itself, and it
// must not pass the check before a reboot of its partner. Several remain empty after a first apply has failed.
func unconfigured(c spec.Cluster) string {
	mayServe := func(d spec.ClusterDirector) bool { return d.Status == nil || !d.Status.IsEmpty() }

	switch {
	case len(c.Directors) == 0, slices.ContainsFunc(c.Directors, mayServe):
		return ""
	case len(c.Directors) == 1:
		return c.Directors[0].Name + " has nothing to serve and knows no other director: run terraform apply"
	}
	return "no director has anything to serve: run terraform apply"
}
