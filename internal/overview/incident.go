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

// Diagnose explains the first of a cluster's problems, if any alarms.
func Diagnose(c spec.Cluster, all Problems) Incident {
	if all.IsWell() {
		return Incident{}
	}
	if c.Serving == nil {
		c.Serving = &spec.Serving{}
	}

	ranked := all.Listed()
	if len(ranked) == 0 {
		ranked = all // what implies them is not among these
	}

	d := diagnosis{c}
	return d.offerUndo(d.explain(ranked), ranked)
}

func (d diagnosis) explain(ranked Problems) Incident {
	switch first := ranked[0]; {
	case first.tier == tierDegraded:
		return Incident{because(first.Director + " is degraded: " + first.Message), stepFor(first.Warning, first.Director)}
	case first.tier == tierPlacement:
		return Incident{because(cmp.Or(first.Evidence, first.Message)), stepFor(first.Warning, d.orAll(nil)...)}
	case first.tier == tierUnreachable:
		found := d.unreachable(first.Warning)
		if i := slices.IndexFunc(ranked, func(p Problem) bool { return p.Reason == string(serving.Superseded) }); i >= 0 {
			// The fence is why no other director has taken over.
			found.Cause.Evidence += "; " + ranked[i].Evidence
			found.Next.Advice = "check " + first.Director + " and its database, which may have newer writes"
		}
		return found
	case first.Source == FromDirector:
		return localIncident(first, ranked)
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

type diagnosis struct{ spec.Cluster }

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
		return Incident{Cause{Object: w.Object.Name, Evidence: w.Evidence}, stepFor(w, d.Reachable()[0].Name)}
	case w.Object.Kind == "":
		return Incident{Cause{Hosts: w.Director, Evidence: w.Evidence}, stepFor(w, w.Director)}
	}

	found := Incident{Cause{Object: w.Object.Name, Hosts: w.Director, Evidence: w.Evidence}, stepFor(w, w.Director)}
	if w.Code == spec.WarningNotServed && w.Object.Kind == spec.KindVRRPInstance {
		found = d.vipOutage(w, found)
		found.Next = cmp.Or(d.advisedFailover(w.Object.Name), d.listeners(w), found.Next)
	}
	return found
}

// localIncident explains what a director reports about itself. Others with the same problem may describe it differently, as the
// two ends of blocked adverts do, and any of them may have the cause.
func localIncident(first Problem, ranked Problems) Incident {
	hosts := ranked.where(func(p Problem) bool {
		isSameKind := p.Source == FromDirector && p.tier == first.tier && p.Code == first.Code
		return isSameKind && p.Object == first.Object && p.Step.Command == first.Step.Command
	}).directors()

	cause := Cause{Hosts: first.Director, Evidence: first.Text}
	if len(hosts) > 1 {
		cause.Evidence += " (also on " + listOf(hosts[1:]) + ")"
	}
	return Incident{cause, stepFor(first.Warning, hosts...)}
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
