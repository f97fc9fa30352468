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
	faults := 0
	for _, v := range s.VRRPInstances {
		if v.IsTrouble() {
			faults++
		}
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
	failing := 0
	for _, v := range s.CheckScripts {
		if v.IsTrouble() {
			failing++
		}
	}
	count(down, "virtual server down", "virtual servers down")
	count(faults, "VRRP instance in fault", "VRRP instances in fault")
	count(unhealthy, "real server unhealthy", "real servers unhealthy")
	count(failing, "check script failing", "check scripts failing")
	for _, k := range kinds {
		problems := 0
		for _, c := range k.Conditions(s) {
			if c.Problem != "" {
				problems++
			}
		}
		count(problems, k.oneProblem, k.manyProblems)
	}
	count(len(s.UnrepairedDrift()), "difference from the desired state", "differences from the desired state")
	count(len(s.AllWarnings()), "warning", "warnings")
	return strings.Join(all, ", ")
}

// Verdict is the first line about a cluster: AllIsWell, or what is not. It begins with the services that are not
// served or not redundant.
func (c Cluster) Verdict() string {
	all := append(c.Serving.serviceTroubles(), c.misplaced()...)
	answering := 0
	troubled := map[string][]string{} // the directors with the same troubles
	for _, d := range c.Directors {
		if d.Status == nil {
			all = append(all, d.Name+" cannot be reached")
			continue
		}
		answering++
		if troubles := d.Status.Troubles(); troubles != "" {
			troubled[troubles] = append(troubled[troubles], d.Name)
		}
	}
	for _, troubles := range slices.SortedFunc(maps.Keys(troubled), func(a, b string) int {
		return cmp.Compare(troubled[a][0], troubled[b][0])
	}) {
		if names := troubled[troubles]; len(names) < answering {
			troubles = strings.Join(names, " and ") + ": " + troubles
		}
		all = append(all, troubles)
	}
	return cmp.Or(strings.Join(all, "; "), AllIsWell)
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
		switch on := active[name]; {
		case c.Serving != nil && c.Serving.VRRPInstances[name].Problems != nil && len(on) > 1: // reported as a split brain
		case len(on) > 1:
			all = append(all, fmt.Sprintf("%s is active on %s", name, strings.Join(on, " and ")))
		case len(on) == 0 && len(c.Directors) > 1:
			all = append(all, name+" is not active on any reachable director")
		}
	}
	return all
}
