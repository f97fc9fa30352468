package serving

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// maxListed is how many services a report explains for each kind of problem.
const maxListed = 10

// Report judges every virtual server and VIP of a cluster. Status, doctor, the page, the metrics and /servedz all show it.
func Report(directors []spec.ClusterDirector) *spec.Serving {
	r := reporter{
		report:   &spec.Serving{Services: map[string]spec.ServiceVerdict{}},
		problems: map[spec.WarningCode]spec.Warnings{},
	}

	j := r.addDirectors(directors).judge(servesClients)
	r.addServices(j)
	r.addVIPs(j)
	r.report.Notes = append(r.report.Notes, j.unauthorizedNotes()...)

	return r.finish(j.Cluster)
}

// reporter builds one report. Services are added before VIPs, because a VIP omits the problems that its services have too.
type reporter struct {
	report *spec.Serving
	// problems has those of the services and VIPs, and ofDirectors those of the directors.
	problems    map[spec.WarningCode]spec.Warnings
	ofDirectors spec.Warnings
	// elsewhere names the objects whose VIP seems to be on a host outside the cluster. elsewhereDetail explains the first.
	elsewhere       []string
	elsewhereDetail string
}

// addDirectors lists the services of all directors, notes the directors without a snapshot, and returns the cluster.
func (r *reporter) addDirectors(directors []spec.ClusterDirector) Cluster {
	c := Cluster{}
	for _, d := range directors {
		if _, taken := c[d.Name]; taken {
			d.Name += " at " + d.Endpoint
		}
		c[d.Name] = d.Snapshot

		switch {
		case d.Snapshot != nil:
			for name := range d.Snapshot.VirtualServers {
				r.report.Services[name] = spec.ServiceVerdict{}
			}
			r.addKeepalived(d)
		case d.NoAccess:
			r.report.Notes = append(r.report.Notes, fmt.Sprintf("director %s: %s", d.Name, d.Error))
		default:
			r.ofDirectors = append(r.ofDirectors, spec.Warning{
				Code:    spec.WarningDirectorUnreachable,
				Object:  spec.Subject{Name: "director " + d.Name},
				Message: "it cannot be reached: " + d.Error,
			})
		}
	}

	return c
}

// addKeepalived makes a director's competing keepalived a problem of the cluster, because it endangers a failover in either
// direction. It changes no verdict, and so moves no VIP.
func (r *reporter) addKeepalived(d spec.ClusterDirector) {
	for _, w := range d.Snapshot.WarningDetails {
		if w.Code == spec.WarningKeepalivedRuns {
			w.Object = spec.Subject{Name: "director " + d.Name}
			r.ofDirectors = append(r.ofDirectors, w)
		}
	}
}

func (r *reporter) addServices(j *judge) {
	for _, name := range slices.Sorted(maps.Keys(r.report.Services)) {
		verdict, problems := j.report(name)
		for _, w := range problems {
			verdict.Problems = append(verdict.Problems, w.Code)
			r.problems[w.Code] = append(r.problems[w.Code], w)
		}
		r.report.Services[name] = verdict

		if verdict.Served.Reason == string(HeldElsewhere) {
			r.noteElsewhere(name, verdict.Served.Detail)
		}
	}
}

func (r *reporter) addVIPs(j *judge) {
	problemsOf := func(service string) []spec.WarningCode { return r.report.Services[service].Problems }
	onlyVIPs := len(r.report.Services) == 0

	for _, object := range j.vipObjects() {
		verdict := j.reportVIP(object, problemsOf)
		for _, w := range verdict.Problems {
			r.problems[w.Code] = append(r.problems[w.Code], w)
		}
		r.report.Advice = append(r.report.Advice, verdict.Advice...)
		addVIP(r.report, object, verdict)

		if onlyVIPs && verdict.Served.Reason == HeldElsewhere && !slices.Contains(r.elsewhere, object.Name) {
			r.noteElsewhere(object.Name, verdict.Served.String())
		}
	}
}

func (r *reporter) noteElsewhere(name, detail string) {
	r.elsewhere = append(r.elsewhere, name)
	r.elsewhereDetail = cmp.Or(r.elsewhereDetail, detail)
}

// finish orders and truncates the findings, and returns the report.
func (r *reporter) finish(c Cluster) *spec.Serving {
	report := r.report
	report.Advice = truncated(report.Advice)

	for _, kind := range spec.ServingProblems() {
		for _, w := range truncated(r.problems[kind.Code]) {
			report.Problems = append(report.Problems, c.explainDestroyed(w))
		}
	}
	report.Problems = append(report.Problems, r.ofDirectors...)

	if len(r.elsewhere) > 0 {
		note := fmt.Sprintf("whether clients reach %s: %s", spec.FirstFew(r.elsewhere), r.elsewhereDetail)
		report.Notes = append(report.Notes, note)
	}
	report.Notes = append(report.Notes, unverifiedNotes(report)...)

	return report
}

func truncated(all spec.Warnings) spec.Warnings { return all[:min(maxListed, len(all))] }

// vipObjects returns the VRRP instances and anycast addresses of all directors, in order.
func (c Cluster) vipObjects() []spec.Subject {
	found := map[spec.Subject]bool{}
	for _, s := range c {
		if s == nil {
			continue
		}
		for name := range s.VRRPInstances {
			found[spec.KindVRRPInstance.Named(name)] = true
		}
		for name := range s.AnycastAddresses {
			found[spec.KindAnycastAddress.Named(name)] = true
		}
	}

	return slices.SortedFunc(maps.Keys(found), func(a, b spec.Subject) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Kind, b.Kind))
	})
}

func addVIP(report *spec.Serving, object spec.Subject, verdict VIPVerdict) {
	v := spec.ServiceVerdict{Served: verdict.Served.forAPI(), Path: verdict.Path}
	if verdict.Redundant.Verdict != "" {
		v.Redundant = new(verdict.Redundant.forAPI())
	}
	for _, w := range verdict.Problems {
		v.Problems = append(v.Problems, w.Code)
	}

	into := &report.VRRPInstances
	if object.Kind == spec.KindAnycastAddress {
		into = &report.AnycastAddresses
	}
	if *into == nil {
		*into = map[string]spec.ServiceVerdict{}
	}
	(*into)[object.Name] = v
}

// servesClients is CanServe as a client sees it: healthy backup servers respond, and failing servers may.
func servesClients(s *spec.Snapshot, name string) Answer {
	answer := CanServe(s, name)
	switch {
	case answer.Reason == BackupServers && poolOf(s.VirtualServers[name]).serving > 0:
		answer.Verdict = Yes
	case answer.Reason == FailOpen:
		answer.Verdict = Unknown
	case answer.Verdict == Yes && isUnverified(s.VirtualServers[name]):
		return unknown(spec.ReasonCheckInconclusive, "every real server in use is full or rejects the check's login")
	}
	return answer
}

// isUnverified reports whether the check of every server that takes connections is inconclusive. That moves no VIP, because
// the other directors have the same servers.
func isUnverified(service spec.VirtualServerSnapshot) bool {
	unverified := false
	for _, server := range service.RealServers {
		takesConnections := server.Status.Healthy && server.Status.Weight > 0
		if !takesConnections {
			continue
		}
		if !server.Status.Inconclusive {
			return false
		}
		unverified = true
	}

	return unverified
}

// report returns the verdict on a service, and its problems. An unreachable director is no problem of the service.
func (j *judge) report(name string) (verdict spec.ServiceVerdict, problems spec.Warnings) {
	object := spec.KindVirtualServer.Named(name)
	add := func(code spec.WarningCode, message, fix string) {
		problems = append(problems, spec.Warning{Code: code, Object: object, Message: message, Fix: fix})
	}

	v, first := j.reference(name)
	served := j.served(name)
	best, _ := j.strongest(v)
	if len(j.Cluster) == 1 && best.role == ineligible && served.Verdict == No {
		// A director that this one does not know may have taken over.
		served.Verdict = Unknown
	}
	verdict.Served = served.forAPI()
	verdict.Path = j.servicePath(first, name)
	problems = notServed(object, served)
	if problems != nil && served.Reason != TwoHolders {
		problems[0].Fix = cmp.Or(j.FixSlowPool(name), problems[0].Fix)
	}

	// No apply adds a service to a holder on which it is not placed, so the usual fix does not help.
	holderLacksService := served.Verdict == No && served.Reason == NotConfigured
	if holderLacksService && !j.isIntendedFor(name, first, served.Director) {
		problems[0].Fix = "unless the VIP moves within a minute, add " + served.Director + " to the virtual server's directors"
	}

	// While a host outside the cluster holds the VIP, the reference director is its standby.
	standby := j.canServe(j.Cluster[first], name).on(first)
	if served.Reason == HeldElsewhere && standby.Verdict == No {
		problems = append(problems, notRedundant(object, standby))
	}

	if active := j.SplitBrain(name); active != "" {
		add(spec.WarningSplitBrain, active, fixSplitBrain)
	}
	if w, found := j.MultiplePrimaries(name); found {
		problems = append(problems, w)
	}

	isIntendedStandby := func(d string) bool { return d != first && j.isIntendedFor(name, first, d) }
	if slices.ContainsFunc(j.names(), isIntendedStandby) {
		redundant := j.redundant(name)
		verdict.Redundant = new(redundant.forAPI())

		lacksStandby := redundant.Verdict != Yes && redundant.Reason != Unreachable
		if served.Verdict == Yes && lacksStandby {
			problems = append(problems, notRedundant(object, redundant))
		}
	}

	// A difference is reported only if the service has no other problem so far.
	for _, d := range j.names() {
		if difference := j.difference(name, first, d); difference != "" && problems == nil {
			fix := fixFor(Answer{Reason: j.differenceReason(name, first, d)})
			add(spec.WarningDirectorsDiffer, "director "+d+" differs: "+difference, fix)
		}
	}

	if address, detail := j.partialDrain(name); address != "" {
		add(spec.WarningPartialDrain, detail, spec.FixByRunning("to drain it everywhere (or nowhere, with --undo), run",
			fmt.Sprintf("lvs-agent drain --cluster %s %s", name, address)))
	}

	return verdict, problems
}

// notServed returns the problem of a service or VIP with this verdict, if it has one. An unreachable director and a holder
// outside the cluster are reported once for all objects.
func notServed(object spec.Subject, served Answer) spec.Warnings {
	switch {
	case served.Reason == TwoHolders:
		return spec.Warnings{{Code: spec.WarningSplitBrain, Object: object, Message: served.Detail, Fix: fixSplitBrain}}
	case served.Verdict == No:
		return spec.Warnings{{Code: spec.WarningNotServed, Object: object, Message: "it is not served: " + served.String(), Fix: fixFor(served)}}
	case served.Verdict == Unknown && served.Reason != Unreachable && served.Reason != HeldElsewhere:
		message := "it is not known to be served: " + served.String()
		return spec.Warnings{{Code: spec.WarningServingUnknown, Object: object, Message: message, Fix: fixFor(served)}}
	}
	return nil
}

func notRedundant(object spec.Subject, why Answer) spec.Warning {
	return spec.Warning{Code: spec.WarningNotRedundant, Object: object, Message: "it is not redundant: " + why.String(), Fix: fixFor(why)}
}

var (
	fixDifference = spec.FixByRunning("on the Terraform host, run", "terraform apply")
	fixSplitBrain = spec.FixByRunning("on each of them, run", "lvs-agent doctor")
)

func fixFor(a Answer) string {
	switch a.Reason {
	case NotConfigured, NoStandby, Differs, Stale:
		return fixDifference
	case Superseded:
		return fixSuperseded
	case TakeoverFailed:
		return spec.FixFailedTakeover(a.Instance)
	case NotReplicating:
		return fixNotReplicating
	case NoFailover:
		return fixNoFailover
	case SourcesDiffer:
		return "give all directors the same DNS responses, or the same discovery file"
	case PathFails:
		return spec.FixByRunning("on that director, run", "lvs-agent doctor")
	case WrongSource:
		return "make the program respond from the address that was queried (Unbound: interface-automatic: yes), " +
			"or bind it to the VIP instead of the wildcard address"
	case VIPRefuses:
		return "make the service listen on that VIP (for IPv6 in HAProxy: bind :::80 v4v6), or add the port that it does serve to service_ports"
	case Intercepted:
		return "look for a DNAT or redirect rule on that director, and remove it or exclude the VIP from it"
	case NoWeight:
		return "end a drain with lvs-agent drain --cluster --undo, or give a server weight"
	case TrackerUnproven:
		return fixUnclassified
	case TrackerFails:
		return "start or repair the service on that director, or correct its check"
	case ChecksFail, FailOpen, SorryServer:
		return "repair the real servers, or correct the health check"
	case NoServers:
		return "add a real server, or check the source of its discovery"
	case NoRoute:
		return "give that director a route to the real servers"
	case CutOff:
		return "check that director's cable, switch port and VLAN"
	case spec.ReasonHookFails:
		return "repair the hook or its endpoint; the agent retries it"
	}
	return ""
}

func (a Answer) forAPI() spec.Answer {
	answer := spec.Answer{Verdict: string(a.Verdict), Reason: string(a.Reason)}
	if a.Detail != "" {
		answer.Detail = a.String()
	}
	return answer
}
