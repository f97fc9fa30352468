package overview

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Incident is the one finding that an operator should attend to first. The zero value means that there is none.
type Incident struct {
	Cause Cause
	Next  spec.Step
}

// Diagnose explains the first problem that Rank returns.
func Diagnose(c spec.Cluster, examined []spec.ClusterDirector) Incident {
	if c.Serving == nil {
		c.Serving = &spec.Serving{}
	}

	d, ranked := diagnosis{c, examined}, Rank(c, examined)
	if len(ranked) == 0 {
		return d.misplaced()
	}

	return d.offerUndo(d.explain(ranked), ranked)
}

func (d diagnosis) explain(ranked []Problem) Incident {
	switch first := ranked[0]; {
	case first.tier == tierDegraded:
		return Incident{because(first.Director + " is degraded: " + first.Evidence), runDoctor("", first.Director)}
	case first.tier == tierUnreachable:
		found := d.unreachable(first.Warning)
		if i := slices.IndexFunc(ranked, func(p Problem) bool { return p.Reason == string(serving.Superseded) }); i >= 0 {
			// The fence is why no other director has taken over.
			found.Cause.Evidence += "; " + ranked[i].Evidence
			found.Next.Advice = "check " + first.Director + " and its database, which may have newer writes"
		}
		return found
	case first.Local:
		return d.localProblem(first, ranked)
	default:
		return d.clusterProblem(first.Warning)
	}
}

// Reminder returns a failover that is still in effect. That is no problem, but it is easily forgotten.
func Reminder(c spec.Cluster) Incident {
	for _, d := range c.Reachable() {
		var names []string
		for name, v := range d.Status.VRRPInstances {
			if v.Failover && v.State != spec.InstanceActive {
				names = append(names, name)
			}
		}
		for name, a := range d.Status.AnycastAddresses {
			if a.Failover {
				names = append(names, name)
			}
		}
		if len(names) == 0 {
			continue
		}

		slices.Sort(names)
		return Incident{
			Cause: because(fmt.Sprintf("A manual failover keeps %s off %s.", spec.FirstFew(names), d.Name)),
			Next:  undoFailover("when "+d.Name+" may serve again", d.Name, names[0]),
		}
	}
	return Incident{}
}

// NoLocalProblem is the state of a director that reports nothing itself, in a cluster that has a problem.
const NoLocalProblem = "no local problem"

// Untroubled returns the state of a director without troubles in a cluster.
func Untroubled(c spec.Cluster) string {
	if c.IsWell() {
		return spec.AllIsWell
	}
	return NoLocalProblem
}

type diagnosis struct {
	spec.Cluster
	examined []spec.ClusterDirector
}

func (d diagnosis) unreachable(w spec.Warning) Incident {
	name, why, code := w.Director, w.Evidence, spec.ContactFailure(w.Reason)

	// A director that is only cut off takes the VIPs too, and a killed agent leaves them behind. ARP is the only evidence.
	holder, duplicate := d.duplicateAddress()

	switch reader := d.Directors[0].Name; {
	case code == spec.ContactReader:
		return Incident{because(name + " is not queried, because " + nameHost(why, reader)), runDoctor("", reader)}
	case code == spec.ContactRefused:
		cause := name + " refuses connections to its API, so its agent is probably stopped"
		if holder != "" {
			cause += "; " + duplicate
		}
		return Incident{because(cause), spec.Inspect("", "systemctl status lvs-agent").On(name)}
	case holder != "":
		return Incident{
			Cause: because(fmt.Sprintf("probably a split brain: %s cannot be reached, and %s", name, duplicate)),
			Next:  runDoctor("look for a firewall between the directors", min(holder, name), max(holder, name)),
		}
	case code == spec.ContactSilent:
		return Incident{
			Cause: because(name + " does not respond to " + reader + ", so it is down, or the network or a firewall separates them"),
			Next:  runDoctor("check that "+name+" is running and connected, and that its API port is open", name),
		}
	}
	return Incident{because(name + " cannot be reached: " + why), runDoctor("", name)}
}

// duplicateAddress returns a holder that has found one of its VIPs on another host, and that evidence.
func (d diagnosis) duplicateAddress() (holder, evidence string) {
	for _, director := range d.Reachable() {
		for _, w := range director.Status.AllWarnings() {
			if w.Code == spec.WarningDuplicateAddress {
				return director.Name, w.Message
			}
		}
	}
	return "", ""
}

func (d diagnosis) clusterProblem(w spec.Warning) Incident {
	switch {
	case w.Code == spec.WarningSplitBrain:
		places, _ := locateVIPs(d.Cluster)
		return Incident{
			Cause: Cause{Object: w.Object.Name, Evidence: w.Evidence + ", so the directors do not receive or accept each other's adverts"},
			Next:  runDoctor("", d.orAll(places[w.Object].holders)...),
		}
	case w.Director == "":
		return Incident{Cause{Object: w.Object.Name, Evidence: w.Evidence}, d.stepFor(w, d.Reachable()[0].Name)}
	case w.Object.Kind == "":
		return Incident{Cause{Hosts: w.Director, Evidence: w.Evidence}, d.stepFor(w, w.Director)}
	}

	found := Incident{Cause{Object: w.Object.Name, Hosts: w.Director, Evidence: w.Evidence}, d.stepFor(w, w.Director)}
	if w.Code == spec.WarningNotServed && w.Object.Kind == spec.KindVRRPInstance {
		found = d.vipOutage(w, found)
		found.Next = cmp.Or(d.advisedFailover(w.Object.Name), d.listeners(w), found.Next)
	}
	return found
}

// localProblem explains what a director reports about itself, together with the others that report it too.
func (d diagnosis) localProblem(first Problem, ranked []Problem) Incident {
	var hosts, involved []string
	for _, p := range ranked {
		if p.tier != first.tier {
			break
		}

		// The two ends of one fault, such as blocked adverts, describe it differently, and either may be the cause.
		isSame := p.Message == first.Message
		isOtherEnd := p.Code != "" && p.Code == first.Code && p.Object == first.Object && p.Step == first.Step
		if isSame {
			hosts = append(hosts, p.Director)
		}
		if isSame || isOtherEnd {
			involved = append(involved, p.Director)
		}
	}

	cause := Cause{Hosts: listOf(slices.Compact(hosts)), Evidence: first.Message}
	return Incident{cause, d.stepFor(first.Warning, slices.Compact(involved)...)}
}

// misplaced covers what only the cluster's first line reports: no configuration, or no holder or two without a verdict.
func (d diagnosis) misplaced() Incident {
	examined := spec.Cluster{Directors: d.examined}
	switch {
	case examined.IsWell():
		return Incident{}
	case len(VIPs(d.Cluster)) == 0:
		return Incident{because("no configuration has been applied"), spec.ApplyAgain()}
	}
	return Incident{because(examined.Verdict()), runDoctor("", d.orAll(nil)...)}
}

// byName returns the reachable directors in an order that does not depend on which one was queried.
func byName(directors []spec.ClusterDirector) []spec.ClusterDirector {
	reachable := spec.Cluster{Directors: directors}.Reachable()
	return slices.SortedFunc(slices.Values(reachable), func(a, b spec.ClusterDirector) int { return cmp.Compare(a.Name, b.Name) })
}

// orAll returns some names, or without any, those of the reachable directors.
func (d diagnosis) orAll(names []string) []string {
	if len(names) > 0 {
		return names
	}
	for _, director := range byName(d.Directors) {
		names = append(names, director.Name)
	}
	return names
}
