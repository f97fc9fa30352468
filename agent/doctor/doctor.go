// Package doctor diagnoses common problems on a director and its network, and suggests fixes. It changes nothing, but
// may send harmless probe packets.
//
// Each cause has a file with a function that returns a Cause, and an entry in Causes. Causes use only the director's
// desired state and status, and the host's kernel. They must not depend on the running components of the agent.
package doctor

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/sockdiag"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Cause is a known problem and the means to detect it.
type Cause struct {
	// Name identifies the cause in reports and in the guide.
	Name string
	// Symptom is what an operator sees. Remedy is the general fix; each finding has a specific one.
	Symptom, Remedy string
	// Free means that detection is cheap. The running agent reports free causes as warnings.
	Free bool
	// Advises means that the findings are advice: they matter only if the operator needs what they describe.
	Advises bool
	// find detects the cause, or returns an error if it cannot check. The messages of a free cause must not contain
	// volatile values, because clients are notified of each change.
	find func(context.Context, *Director) (spec.Warnings, error)
}

// warnings runs find. A warning's code defaults to the cause's name.
func (c Cause) warnings(ctx context.Context, d *Director) (spec.Warnings, error) {
	found, err := c.find(ctx, d)
	for i, w := range found {
		found[i].Code = cmp.Or(w.Code, spec.WarningCode(c.Name))
	}
	return found, err
}

// Causes lists every cause. One that explains others comes before them.
func Causes() []Cause {
	return []Cause{
		agentDown(),
		ipvsMissing(),
		schedulerMissing(),
		tableDiffers(),
		forwardingOff(),
		serverLacksRoute(),
		serverLacksAddress(),
		serverAnswersARP(),
		advertsAtOdds(),
		advertsDropped(),
		advertsUnheard(),
		firewallClosed(),
		firewallZone(),
		firewallReversePath(),
		firewallTracking(),
		reversePathFilter(),
		arpIgnore(),
		sendRedirects(),
		udpFlowsStay(),
		addressesTaken(),
		networkdKeepsRoutes(),
		conntrackFull(),
		certificateEnds(),
		clockWrong(),
		diskFull(),
		twoAgents(),
		keepalivedRuns(),
		scriptBreaksFailover(),
		partnerDiffers(),
		tunnelTooNarrow(),
		otherWarning(),
		notServed(),
		servingAdvice(),
		localClients(),
		vipExposes(sockdiag.Listening),
		drainUnsupported(),
		resetUnsupported(sockdiag.Close),
		binaryUnlocked(),
		unitDisabled(),
		scriptDiffers(),
		unprotected(),
		leftOut(),
	}
}

// Finding is a warning as a Report presents it.
type Finding struct {
	// Name is that of the Cause. Code differs from it for a cause that passes on the agent's warnings.
	Name string           `json:"name"`
	Code spec.WarningCode `json:"code"`
	// Where is the affected object, setting, file or host.
	Where string `json:"where"`
	Cause string `json:"cause"`
	// Remedy is empty if Cause includes the fix. Each line after its first is a shell command.
	Remedy string `json:"remedy,omitempty"`
}

// String formats the finding like a warning of the agent.
func (f Finding) String() string {
	return spec.Warning{Message: f.Where + ": " + f.Cause, Fix: f.Remedy}.String()
}

// Unseen is a cause that could not be checked.
type Unseen struct {
	Name   string `json:"name"`
	Reason string `json:"reason"`
}

// Report is the result of a diagnosis.
type Report struct {
	Director string    `json:"director,omitempty"`
	Findings []Finding `json:"findings"`
	// Advice does not change the exit status.
	Advice []Finding `json:"advice,omitempty"`
	Unseen []Unseen  `json:"unseen,omitempty"`
}

// recheckDelay is the delay between the two passes. It outlasts the transient effects of a failover.
const recheckDelay = 2 * time.Second

// Examine checks every cause. After a delay it rechecks its findings with a new Director from look, and keeps those that
// persist, so that a failover in progress is not reported as a problem.
func Examine(ctx context.Context, look func(context.Context) *Director) Report {
	return examineTwice(ctx, look(ctx), look, Causes())
}

func examineTwice(ctx context.Context, d *Director, look func(context.Context) *Director, causes []Cause) Report {
	d = d.prepare(ctx)
	var all sync.WaitGroup // the first pass needs all of the slow probes
	all.Go(func() { _, _ = d.adverts() })
	all.Go(func() { _, _ = d.holders() })
	all.Go(func() { _, _ = d.serverProbes() })
	all.Go(func() { _, _ = d.firewall() })
	all.Wait()

	first := examine(ctx, d, causes)
	if len(first.Findings) == 0 || !goroutine.Sleep(ctx, recheckDelay) {
		return first
	}

	// Without the agent's state, most causes find nothing, which does not show that they are absent.
	next := look(ctx)
	switch {
	case d.Down != nil && next.Down == nil:
		return examineTwice(ctx, next, look, causes)
	case d.Down == nil && next.Down != nil:
		return first
	}

	found := slices.DeleteFunc(slices.Clone(causes), func(c Cause) bool {
		return !slices.ContainsFunc(first.Findings, func(f Finding) bool { return f.Name == c.Name })
	})
	second := examine(ctx, next.prepare(ctx), found)
	second.Findings = slices.DeleteFunc(second.Findings, func(f Finding) bool {
		return !slices.ContainsFunc(first.Findings, func(o Finding) bool { return o.Name == f.Name && o.Where == f.Where })
	})
	second.Advice, second.Unseen = first.Advice, first.Unseen
	return second
}

func examine(ctx context.Context, d *Director, causes []Cause) Report {
	report := Report{Director: d.Status.Name, Findings: []Finding{}}
	for _, c := range causes {
		found, err := c.warnings(ctx, d)
		d.found = append(d.found, found...)

		list := &report.Findings
		if c.Advises {
			list = &report.Advice
		}
		for _, w := range found {
			*list = append(*list, Finding{Name: c.Name, Code: w.Code, Where: w.Object.String(), Cause: w.Message, Remedy: nextStep(w)})
		}

		if err != nil {
			report.Unseen = append(report.Unseen, Unseen{Name: c.Name, Reason: err.Error()})
		}
	}
	return report
}

// HostWarnings returns what the free causes find, except for problems that the status already reports. It sends nothing
// and does not wait.
func HostWarnings(d *Director) (all spec.Warnings) {
	known := d.Status.WarningDetails
	for _, c := range Causes() {
		if !c.Free {
			continue
		}
		found, _ := c.warnings(context.Background(), d) // Examine reports what cannot be checked
		for _, w := range found {
			if !known.Contains(w) {
				all = append(all, w.Qualified())
			}
		}
	}
	return all
}
