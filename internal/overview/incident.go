package overview

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Incident is the one finding that an operator should attend to first. The zero value means that there is none.
type Incident struct {
	Cause string
	Next  Step
}

// Diagnose returns the gravest problem of the cluster, or else of the examined directors.
func Diagnose(c spec.Cluster, examined []spec.ClusterDirector) Incident {
	if c.Serving == nil {
		c.Serving = &spec.Serving{}
	}

	// A director that is away or degraded explains most other problems, but not an outage on one that responds.
	d := diagnosis{c, examined}
	for _, find := range []func() Incident{d.outage, d.degraded, d.unreachable, d.clusterProblem, d.localProblem, d.misplaced} {
		if found := find(); found.Cause != "" {
			return found
		}
	}
	return Incident{}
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
			Cause: fmt.Sprintf("A manual failover keeps %s off %s.", spec.FirstFew(names), d.Name),
			Next:  undoFailover("when "+d.Name+" may serve again", d.Name, names[0]),
		}
	}
	return Incident{}
}

// NoLocalProblem is the state of a director that reports nothing itself, in a cluster that has a problem.
const NoLocalProblem = "no local problem"

// Untroubled returns the state of a director without troubles, given the verdict on its cluster.
func Untroubled(verdict string) string {
	if verdict == spec.AllIsWell {
		return spec.AllIsWell
	}
	return NoLocalProblem
}

type diagnosis struct {
	spec.Cluster
	examined []spec.ClusterDirector
}

func (d diagnosis) outage() Incident {
	return d.firstProblem(func(code spec.WarningCode) bool {
		return code == spec.WarningNotServed || code == spec.WarningSplitBrain || code == spec.WarningMultiplePrimaries
	})
}

func (d diagnosis) clusterProblem() Incident {
	// Stopped replication is the cause of the lost redundancy that precedes it.
	return cmp.Or(
		d.firstProblem(func(code spec.WarningCode) bool { return code == spec.WarningReplicationStopped }),
		d.firstProblem(func(spec.WarningCode) bool { return true }),
	)
}

func (d diagnosis) degraded() Incident {
	for _, director := range d.Reachable() {
		if why := director.Status.Degraded; why != "" {
			return Incident{director.Name + " is degraded: " + why, runDoctor("", director.Name)}
		}
	}
	return Incident{}
}

func (d diagnosis) unreachable() Incident {
	name, why := d.firstUnreachable()
	if name == "" {
		return Incident{}
	}

	// A director that is only cut off takes the VIPs too, and a killed agent leaves them behind. ARP is the only evidence.
	holder, duplicate := d.duplicateAddress()

	// Another agent reports the error, so there is only its text.
	switch reader := d.Directors[0].Name; {
	case strings.HasPrefix(why, spec.ReaderAtFault):
		return Incident{name + " is not queried, because " + nameHost(why, reader), runDoctor("", reader)}
	case strings.Contains(why, "connection refused"):
		cause := name + " refuses connections to its API, so its agent is probably stopped"
		if holder != "" {
			cause += "; " + duplicate
		}
		return Incident{cause, run("", "systemctl status lvs-agent", name)}
	case holder != "":
		return Incident{
			Cause: fmt.Sprintf("probably a split brain: %s cannot be reached, and %s", name, duplicate),
			Next:  runDoctor("look for a firewall between the directors", min(holder, name), max(holder, name)),
		}
	case strings.Contains(why, "did not respond in time"), strings.Contains(why, "no route to the host"):
		return Incident{
			Cause: name + " does not respond, so it is down, disconnected or behind a firewall",
			Next:  runDoctor("check that "+name+" is powered on and connected", name),
		}
	}
	return Incident{name + " cannot be reached: " + why, runDoctor("", name)}
}

func (d diagnosis) firstUnreachable() (name, why string) {
	for _, w := range d.Serving.Problems {
		if w.Code == spec.WarningDirectorUnreachable {
			return strings.TrimPrefix(w.Object.Name, "director "), strings.TrimPrefix(w.Message, "it cannot be reached: ")
		}
	}

	// The report omits a director that rejects the credential, and an older agent has no report.
	for _, director := range d.examined {
		if director.Status == nil {
			return director.Name, director.Error
		}
	}
	return "", ""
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

// firstProblem explains the gravest problem of the cluster with one of some codes.
func (d diagnosis) firstProblem(matches func(spec.WarningCode) bool) Incident {
	i := slices.IndexFunc(d.Serving.Problems, func(w spec.Warning) bool { return matches(w.Code) })
	if i < 0 {
		return Incident{}
	}
	w := d.Serving.Problems[i]

	if w.Code == spec.WarningSplitBrain {
		places, _ := locateVIPs(d.Cluster)
		return Incident{
			Cause: w.Object.Name + ": " + w.Message + ", so the directors do not receive or accept each other's adverts",
			Next:  runDoctor("", d.orAll(places[w.Object].holders)...),
		}
	}

	host, detail := d.attribute(w)
	if host == "" {
		return Incident{w.Object.Name + ": " + detail, d.follow(w.Fix, d.firstNamed(detail))}
	}
	if w.Object.Kind == "" {
		return Incident{host + ": " + detail, d.follow(w.Fix, host)}
	}

	found := Incident{fmt.Sprintf("%s on %s: %s", w.Object.Name, host, detail), d.follow(w.Fix, host)}
	if w.Code == spec.WarningNotServed && w.Object.Kind == spec.KindVRRPInstance {
		found = d.vipOutage(w, found)
		found.Next = cmp.Or(d.advisedFailover(w.Object.Name), found.Next)
	}
	return found
}

// advisedFailover returns the step that ends an outage sooner than any repair, or zero. The placement rules advise it only if the
// backup shows no failure and may take over.
func (d diagnosis) advisedFailover(instance string) Step {
	for _, e := range d.Serving.Explanations[instance] {
		_, command, _ := strings.Cut(e.Fix, "\n")
		if strings.HasPrefix(command, "lvs-agent failover ") && !strings.Contains(command, "--undo") {
			return Step{fmt.Sprintf("to move the VIP to %s, run on %s:", e.Candidate, e.Holder), command}
		}
	}
	return Step{}
}

// attribute separates a problem's director from its evidence. It drops the verdict, which the first line has.
func (d diagnosis) attribute(w spec.Warning) (host, detail string) {
	if name, isDirector := strings.CutPrefix(w.Object.Name, "director "); isDirector && w.Object.Kind == "" {
		return name, w.Message
	}

	detail = w.Message
	if verdict, evidence, found := strings.Cut(detail, ": "); found && strings.HasPrefix(verdict, "it is not ") {
		detail = evidence
	}
	for _, director := range d.Directors {
		if evidence, found := strings.CutPrefix(detail, "director "+director.Name+": "); found {
			return director.Name, evidence
		}
	}
	return "", detail
}

// vipOutage adds why no other director serves instead, because the verdict names only one.
func (d diagnosis) vipOutage(w spec.Warning, found Incident) Incident {
	name := w.Object.Name
	switch serving.Reason(d.Serving.VRRPInstances[name].Served.Reason) {
	case serving.TrackerFails, serving.Standby, serving.NoHolder:
	default:
		return found
	}

	var obstacles []string
	var broken, spare string
	hosts := map[string][]string{}
	for _, director := range byName(d.Directors) {
		v, has := director.Status.VRRPInstances[name]
		if !has {
			continue
		}

		obstacle := v.LocalService.Detail
		if v.State == spec.InstanceFault {
			obstacle = cmp.Or(obstacle, v.Reason)
		}
		switch {
		case obstacle == "" && v.Failover:
			spare = director.Name
			continue
		case obstacle == "":
			continue
		case !v.IsStandby():
			broken = cmp.Or(broken, director.Name)
		}

		if hosts[obstacle] == nil {
			obstacles = append(obstacles, obstacle)
		}
		hosts[obstacle] = append(hosts[obstacle], director.Name)
	}
	if len(obstacles) == 0 {
		return found
	}

	for i, obstacle := range obstacles {
		obstacles[i] = "on " + listOf(hosts[obstacle]) + ": " + obstacle
	}
	found.Cause = name + " " + strings.Join(obstacles, "; ")

	switch {
	case spare != "":
		found.Cause += "; a manual failover keeps the VIP off " + spare
		found.Next = undoFailover("unless "+spare+" is in maintenance", spare, name)
	case broken != "" && w.Fix == "":
		// The verdict may name a standby database, which has nothing to repair.
		found.Next = d.follow("", broken)
	}
	return found
}

// localProblem returns the gravest problem that one of the examined directors reports about itself.
func (d diagnosis) localProblem() Incident {
	examined := byName(d.examined)
	for _, find := range localFinders {
		var first spec.Warning
		var hosts, involved []string

		for _, director := range examined {
			found := find(director.Status)
			if len(found) == 0 {
				continue
			}
			w := found[0].Warning
			first = cmp.Or(first, w)

			// The two ends of one fault, such as blocked adverts, describe it differently, and either may be the cause.
			isSame := w.Message == first.Message
			isOtherEnd := w.Code != "" && w.Code == first.Code && w.Fix == first.Fix
			if isSame {
				hosts = append(hosts, director.Name)
			}
			if isSame || isOtherEnd {
				involved = append(involved, director.Name)
			}
		}

		if len(hosts) > 0 {
			return Incident{listOf(hosts) + ": " + first.Message, d.follow(first.Fix, involved...)}
		}
	}
	return Incident{}
}

// misplaced covers what only the cluster's first line reports: no configuration, or no holder or two without a verdict.
func (d diagnosis) misplaced() Incident {
	verdict := spec.Cluster{Directors: d.examined}.Verdict()
	switch {
	case verdict == spec.AllIsWell:
		return Incident{}
	case len(VIPs(d.Cluster)) == 0:
		return Incident{"no configuration has been applied", run("", "terraform apply", terraformHost)}
	}
	return Incident{verdict, runDoctor("", d.orAll(nil)...)}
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
