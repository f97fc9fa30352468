package overview

import (
	"cmp"
	"maps"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// fate is what was observed of a VIP or a virtual server. No director sees what clients get, so it makes no claim about them.
type fate struct {
	severity int
	// subject precedes "the VIP", and finding follows it.
	subject, finding string
	// connects means that the finding ends with the ports that a witness reaches.
	connects bool
}

func (f fate) sentence(vip string, ports []int) string {
	text := f.subject + " " + vip + f.finding
	if !f.connects {
		return text + "."
	}

	var numbers []string
	for _, port := range slices.Compact(slices.Sorted(slices.Values(ports))) {
		numbers = append(numbers, strconv.Itoa(port))
	}
	if len(numbers) == 1 {
		return text + " on port " + numbers[0] + "."
	}
	return text + " on ports " + listOf(numbers) + "."
}

// The severities of a fate.
const (
	served = iota
	inDoubt
	split
	outage
)

// maxFates keeps the sentence short if many objects differ.
const maxFates = 3

// Clients states which directors have the VIPs and what their witnesses see, the worst first. It is "" without a verdict.
func Clients(c spec.Cluster) string {
	if c.Serving == nil {
		return ""
	}

	fates := fatesOf(c)
	names := map[fate][]string{}
	ports := map[fate][]int{}
	for _, name := range slices.Sorted(maps.Keys(fates)) {
		f := fates[name]
		names[f] = append(names[f], name)
		ports[f] = append(ports[f], c.Serving.Services[name].Ports...)
		ports[f] = append(ports[f], c.Serving.VRRPInstances[name].Ports...)
	}
	ordered := slices.SortedFunc(maps.Keys(names), func(a, b fate) int {
		return cmp.Or(cmp.Compare(b.severity, a.severity), cmp.Compare(a.subject, b.subject), cmp.Compare(a.finding, b.finding))
	})

	switch len(ordered) {
	case 0:
		return "No VIP or virtual server is configured."
	case 1:
		return ordered[0].sentence("the VIP", ports[ordered[0]])
	}

	var sentences []string
	for _, f := range ordered[:min(len(ordered), maxFates)] {
		sentences = append(sentences, f.sentence("the VIP of "+spec.FirstFew(names[f]), ports[f]))
	}
	if len(ordered) > maxFates {
		sentences = append(sentences, "The tables show the others.")
	}
	return strings.Join(sentences, " ")
}

// fatesOf returns the worst fate among the objects of each name.
func fatesOf(c spec.Cluster) map[string]fate {
	all := map[string]fate{}
	add := func(name string, f fate) {
		if known, exists := all[name]; !exists || f.severity > known.severity {
			all[name] = f
		}
	}

	places, addresses := locateVIPs(c)
	byAddress := placesByAddress(places, addresses)

	balanced := map[netip.Addr]bool{}
	for name, verdict := range c.Serving.Services {
		address, p := locateService(c, name, byAddress)
		balanced[address] = true
		add(name, fateOf(verdict, p))
	}

	for _, kind := range []spec.Kind{spec.KindVRRPInstance, spec.KindAnycastAddress} {
		for name, verdict := range c.Serving.Verdicts(kind) {
			object := kind.Named(name)
			f := fateOf(verdict, places[object])

			// Its virtual servers speak for a VIP, which is of no use without them.
			hasServices := slices.ContainsFunc(addresses[object], func(a netip.Addr) bool { return balanced[a] })
			failsByItself := f.severity != served && len(verdict.Problems) > 0
			if !hasServices || failsByItself {
				add(name, f)
			}
		}
	}
	return all
}

func fateOf(verdict spec.ServiceVerdict, p place) fate {
	f := fate{severity: severityOf(verdict), subject: listOf(p.holders) + " has"}
	if len(p.holders) > 1 {
		f.subject = listOf(p.holders) + " have"
	}

	switch reason := verdict.Served.Reason; {
	case len(p.holders) == 0:
		f.subject = withoutHolder(verdict, p.router)
	case reason == serving.DuplicateAddress:
		f.finding = ", and so does another host"
	case f.severity == split:
		f.finding = " at the same time"
	case f.severity != served:
		f.finding = ", but " + failureOf(verdict)
	case len(verdict.Ports) > 0 && len(p.holders) == 1:
		f.finding, f.connects = ", and accepts connections", true
	case verdict.Path.Verdict == spec.VerdictYes && verdict.Path.Detail == "":
		f.finding = ", and probes get a response"
	}
	return f
}

func severityOf(verdict spec.ServiceVerdict) int {
	switch reason := verdict.Served.Reason; {
	case reason == serving.TwoHolders, reason == serving.DuplicateAddress, slices.Contains(verdict.Problems, spec.WarningSplitBrain):
		return split
	case verdict.Served.Verdict == spec.VerdictYes:
		return served
	case verdict.Served.Verdict == spec.VerdictNo:
		return outage
	}
	return inDoubt
}

// withoutHolder returns the subject of a fate if no director reports that it has the VIP.
func withoutHolder(verdict spec.ServiceVerdict, router string) string {
	switch {
	case verdict.Served.Verdict == spec.VerdictYes:
		return "The status does not show which host has"
	case verdict.Served.Verdict == spec.VerdictNo:
		return "No director has"
	case router == "":
		return "No reachable director has"
	case verdict.Served.Reason == serving.HeldElsewhere:
		return router + ", which is not a known director, advertises"
	}
	return router + " was the last to advertise"
}

// failureOf names the kind of evidence against a holder. The cause has the details.
func failureOf(verdict spec.ServiceVerdict) string {
	switch verdict.Served.Reason {
	case serving.PathFails, serving.PathLossy, serving.WitnessIsolated, serving.VIPRefuses:
		return "the check of the clients' path fails"
	case serving.TrackerFails, serving.TrackerUnproven:
		return "a tracked check fails"
	case serving.ChecksFail, serving.FailOpen, serving.SorryServer:
		return "the real servers fail their checks"
	case serving.Unanswered:
		return "its clients cannot connect to the real servers"
	case serving.NoServers, serving.NoWeight:
		return "no real server takes connections"
	case serving.Superseded:
		return "its database is superseded"
	case serving.CutOff:
		return "a neighbor on its network does not respond"
	}

	if verdict.Served.Verdict == spec.VerdictNo {
		return "the traffic does not reach a working service"
	}
	return "the service is not known to work"
}
