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
	j.isReport = true
	r.addServices(j)
	r.addVIPs(j)
	r.addDefaultRoutes(j.Cluster)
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
			r.ofDirectors = append(r.ofDirectors, d.Unreachable())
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
			w.Director, w.Evidence = d.Name, w.Message
			r.ofDirectors = append(r.ofDirectors, w)
		}
	}
}

func (r *reporter) addServices(j *judge) {
	for _, name := range slices.Sorted(maps.Keys(r.report.Services)) {
		verdict, problems := j.report(name)
		r.report.Services[name] = r.record(j.Cluster, spec.KindVirtualServer.Named(name), verdict, problems)

		if verdict.Served.Reason == HeldElsewhere {
			r.noteElsewhere(name, verdict.Served.Detail)
		}
	}
}

func (r *reporter) addVIPs(j *judge) {
	problemsOf := func(service string) []spec.WarningCode { return r.report.Services[service].Problems }
	onlyVIPs := len(r.report.Services) == 0

	for _, object := range j.vipObjects() {
		verdict := j.reportVIP(object, problemsOf)
		r.report.Advice = append(r.report.Advice, verdict.Advice...)
		addVIP(r.report, object, r.record(j.Cluster, object, verdict.forAPI(), verdict.Problems))

		if onlyVIPs && verdict.Served.Reason == HeldElsewhere && !slices.Contains(r.elsewhere, object.Name) {
			r.noteElsewhere(object.Name, verdict.Served.String())
		}
	}
}

// record takes in the problems of an object, and completes its verdict.
func (r *reporter) record(c Cluster, object spec.Subject, verdict spec.ServiceVerdict, problems spec.Warnings) spec.ServiceVerdict {
	c.weigh(&verdict, problems)
	verdict.Ports = c.witnessedPorts(object)

	for _, w := range problems {
		verdict.Problems = append(verdict.Problems, w.Code)
		r.problems[w.Code] = append(r.problems[w.Code], w)
	}
	return verdict
}

func (r *reporter) noteElsewhere(name, detail string) {
	r.elsewhere = append(r.elsewhere, name)
	r.elsewhereDetail = cmp.Or(r.elsewhereDetail, detail)
}

// finish orders and truncates the findings, and returns the report.
func (r *reporter) finish(c Cluster) *spec.Serving {
	report := r.report
	report.Advice = truncated(report.Advice)
	report.FailingChecks = c.failingChecks()

	for _, kind := range spec.ServingProblems() {
		for _, w := range truncated(r.problems[kind.Code]) {
			w.Evidence = cmp.Or(w.Evidence, w.Message)
			report.Problems = append(report.Problems, c.explainDestroyed(c.withForwardingFix(c.withUndrain(c.withCheckCommand(w)))))
		}
	}
	report.Problems = append(report.Problems, r.ofDirectors...).WithSteps()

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

func (verdict VIPVerdict) forAPI() spec.ServiceVerdict {
	v := spec.ServiceVerdict{Served: forAPI(verdict.Served), Path: verdict.Path}
	if verdict.Redundant.Verdict != "" {
		v.Redundant = new(forAPI(verdict.Redundant))
	}
	return v
}

func addVIP(report *spec.Serving, object spec.Subject, v spec.ServiceVerdict) {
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
func servesClients(s *spec.Snapshot, name string) spec.Answer {
	answer := CanServe(s, name)
	switch {
	case answer.Verdict == spec.VerdictYes && s.VirtualServers[name].Status.Unanswered != "":
		return no(Unanswered, s.VirtualServers[name].Status.Unanswered)
	case answer.Reason == BackupServers && poolOf(s.VirtualServers[name]).serving > 0:
		answer.Verdict = spec.VerdictYes
	case answer.Reason == FailOpen && !ClientsCannotConnect(s, name):
		answer.Verdict = spec.VerdictUnknown
	case answer.Verdict == spec.VerdictYes && isUnverified(s.VirtualServers[name]):
		return unknown(spec.ReasonCheckInconclusive, "every real server in use is full or rejects the check's login")
	}
	return answer
}

// ClientsCannotConnect reports whether the test connections to a director's service fail.
func ClientsCannotConnect(s *spec.Snapshot, name string) bool {
	service, _ := s.Service(name)
	return witnessed(service.Status.Path, "").Verdict == spec.VerdictNo
}

func hasUnansweredServers(s *spec.Snapshot, service string) bool {
	isUnanswered := func(w spec.Warning) bool { return w.Code == spec.WarningClientsUnanswered }
	return slices.ContainsFunc(s.VirtualServers[service].WarningDetails, isUnanswered)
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

	v, first := j.reference(name)
	served := j.served(name)
	best, _ := j.strongest(v)
	if len(j.Cluster) == 1 && best.role == ineligible && served.Verdict == spec.VerdictNo {
		// A director that this one does not know may have taken over.
		served.Verdict = spec.VerdictUnknown
	}
	verdict.Served = forAPI(served)
	verdict.Path = j.servicePath(first, name)
	problems = notServed(object, served)
	if problems != nil && served.Reason != TwoHolders {
		if fix := j.FixSlowPool(name); fix != "" {
			problems[0] = advised(problems[0], fix)
		}
	}

	// No apply adds a service to a holder on which it is not placed, so the usual fix does not help.
	holderLacksService := served.Verdict == spec.VerdictNo && served.Reason == NotConfigured
	if holderLacksService && !j.isIntendedFor(name, first, served.Director) {
		problems[0] = advised(problems[0], "unless the VIP moves within a minute, add "+served.Director+" to the virtual server's directors")
	}

	// While a host outside the cluster holds the VIP, the reference director is its standby.
	standby := j.canServe(j.Cluster[first], name).On(first)
	if served.Reason == HeldElsewhere && standby.Verdict == spec.VerdictNo {
		problems = append(problems, notRedundant(object, standby))
	}

	if active := j.splitBrain(name); active != "" {
		problems = append(problems, splitBrain(object, active))
	}
	if w, found := j.MultiplePrimaries(name); found {
		problems = append(problems, w)
	}

	isIntendedStandby := func(d string) bool { return d != first && j.isIntendedFor(name, first, d) }
	if slices.ContainsFunc(j.names(), isIntendedStandby) {
		redundant := j.redundant(name)
		verdict.Redundant = new(forAPI(redundant))

		lacksStandby := redundant.Verdict != spec.VerdictYes && redundant.Reason != Unreachable
		if served.Verdict == spec.VerdictYes && lacksStandby {
			problems = append(problems, notRedundant(object, redundant))
		}
	}

	// A difference is reported only if the service has no other problem so far.
	for _, d := range j.names() {
		if difference := j.difference(name, first, d); difference != "" && problems == nil {
			problems = append(problems, differs(object, no(j.differenceReason(name, first, d), difference).On(d)))
		}
	}

	if address, detail := j.partialDrain(name); address != "" {
		problems = append(problems, partlyDrained(object, address, detail))
	}

	return verdict, problems
}

// forAPI returns an answer as it is sent, with its director in the detail.
func forAPI(a spec.Answer) spec.Answer {
	answer := spec.Answer{Verdict: a.Verdict, Reason: a.Reason}
	if a.Detail != "" {
		answer.Detail = a.String()
	}
	return answer
}
