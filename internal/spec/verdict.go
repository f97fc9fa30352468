package spec

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// AllIsWell is the verdict on a director or cluster without problems.
const AllIsWell = "all is well"

// Troubles counts what is wrong on a director, the worst first. It is "" if nothing is.
func (s Status) Troubles() string {
	var all []string
	count := func(n int, one, many string) {
		switch {
		case n == 1:
			all = append(all, "1 "+one)
		case n > 1:
			all = append(all, fmt.Sprintf("%d %s", n, many))
		}
	}

	if s.Degraded != "" {
		all = append(all, "degraded")
	}
	if s.LacksIPVS() {
		all = append(all, "no IPVS")
	}

	down, unhealthy := 0, 0
	for _, v := range s.VirtualServers {
		if v.State != ServiceUp {
			down++
		}
		for _, r := range v.RealServers {
			if r.IsTrouble() {
				unhealthy++
			}
		}
	}
	count(down, "virtual server down", "virtual servers down")
	count(countIf(s.VRRPInstances, VRRPInstanceStatus.IsTrouble), "VRRP instance in fault", "VRRP instances in fault")
	count(unhealthy, "real server unhealthy", "real servers unhealthy")

	// A script that proves no service counts here too, because it may watch conntrackd or an upstream resolver.
	count(countIf(s.CheckScripts, CheckScriptStatus.IsTrouble), "check script failing", "check scripts failing")
	for _, k := range kinds {
		problems := countIf(k.Conditions(s), func(c Condition) bool { return c.Problem != "" })
		count(problems, k.oneProblem, k.manyProblems)
	}

	count(len(s.UnrepairedDrift()), "difference from the desired state", "differences from the desired state")
	count(len(s.AllWarnings()), "warning", "warnings")
	return strings.Join(all, ", ")
}

func countIf[V any](objects map[string]V, matches func(V) bool) (n int) {
	for _, v := range objects {
		if matches(v) {
			n++
		}
	}
	return n
}

// Verdict is the first line about a cluster: AllIsWell, or what is not. It begins with the services that are not
// served or not redundant.
func (c Cluster) Verdict() string { return cmp.Or(c.troubles(), AllIsWell) }

// IsWell reports whether the cluster has no problem.
func (c Cluster) IsWell() bool { return c.troubles() == "" }

func (c Cluster) troubles() string {
	all := append(c.Serving.serviceTroubles(), c.misplaced()...)

	// A director can return its status and then fail to return its snapshot, without which nothing is known to be redundant.
	unjudged := c.Serving.directorsWith(WarningDirectorUnreachable)

	responding := 0
	troubled := map[string][]string{} // the directors with the same troubles
	for _, d := range c.Directors {
		if d.Status == nil {
			all = append(all, d.Name+" cannot be reached")
			continue
		}
		if d.Status.Degraded == "" && slices.Contains(unjudged, d.Name) {
			all = append(all, d.Name+" cannot be reached")
		}

		responding++
		if troubles := d.Status.Troubles(); troubles != "" {
			troubled[troubles] = append(troubled[troubles], d.Name)
		}
	}

	byFirstDirector := func(a, b string) int { return cmp.Compare(troubled[a][0], troubled[b][0]) }
	for _, troubles := range slices.SortedFunc(maps.Keys(troubled), byFirstDirector) {
		if names := troubled[troubles]; len(names) < responding {
			troubles = strings.Join(names, " and ") + ": " + troubles
		}
		all = append(all, troubles)
	}
	return cmp.Or(strings.Join(all, "; "), c.unconfigured())
}

// unconfigured describes a cluster whose directors are all empty, or returns "". A reinstalled director sees only itself, and it
// must not pass the check before a reboot of its partner. Several remain empty after a first apply has failed.
func (c Cluster) unconfigured() string {
	mayServe := func(d ClusterDirector) bool {
		return d.Status == nil || len(d.Status.VRRPInstances)+len(d.Status.AnycastAddresses)+len(d.Status.VirtualServers) > 0
	}

	switch {
	case len(c.Directors) == 0, slices.ContainsFunc(c.Directors, mayServe):
		return ""
	case len(c.Directors) == 1:
		return c.Directors[0].Name + " has nothing to serve and knows no other director: run terraform apply"
	}
	return "no director has anything to serve: run terraform apply"
}

// misplaced returns the VRRP instances that are active on no director, or on several.
func (c Cluster) misplaced() (all []string) {
	active := map[string][]string{}
	for _, d := range c.Reachable() {
		for name, v := range d.Status.VRRPInstances {
			on := active[name]
			if v.State == InstanceActive {
				on = append(on, d.Name)
			}
			active[name] = on
		}
	}

	for _, name := range slices.Sorted(maps.Keys(active)) {
		// Serving reports a split brain among the problems of the instance.
		reported := c.Serving != nil && c.Serving.VRRPInstances[name].Problems != nil
		switch on := active[name]; {
		case len(on) > 1 && !reported:
			all = append(all, fmt.Sprintf("%s is active on %s", name, strings.Join(on, " and ")))
		case len(on) == 0 && len(c.Directors) > 1 && c.Resigning(name) == "":
			all = append(all, name+" is not active on any reachable director")
		}
	}
	return all
}

// Resigning returns the director that serves the VIPs of an instance while it awaits a successor, or "".
func (c Cluster) Resigning(instance string) string {
	for _, d := range c.Reachable() {
		if d.Status.VRRPInstances[instance].Resigning {
			return d.Name
		}
	}
	return ""
}
