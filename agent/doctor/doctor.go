// Package doctor diagnoses common problems on a director and its network, and suggests fixes. It changes nothing, but
// may send harmless probe packets.
//
// Each cause has a file with a function that returns a Cause, and an entry in Causes. Causes use only the director's
// desired state and status, and the host's kernel. They must not depend on other components of the agent.
package doctor

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Cause is something that goes wrong.
type Cause struct {
	// Name names it in answers and in the guide.
	Name string
	// Symptom and Remedy are its line in the guide: what people see, and what mends it.
	Symptom, Remedy string
	// Free is whether it costs nothing to look. The agent itself warns of free causes.
	Free bool
	// Advises means that its findings are no problem unless the operator needs what they describe.
	Advises bool
	// find looks. An error says why it could not. A free cause's texts have nothing in them that changes all the time,
	// because clients are told of each change.
	find func(context.Context, *Director) (spec.Warnings, error)
}

// warnings looks for the cause. Its name is the code of each warning that has no other.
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
		conntrackFull(),
		certificateEnds(),
		clockWrong(),
		diskFull(),
		twoAgents(),
		keepalivedRuns(),
		partnerDiffers(),
		tunnelTooNarrow(),
		otherWarning(),
		notServed(),
		servingAdvice(),
		localClients(),
		unprotected(),
	}
}

// Finding is a warning as a Report presents it.
type Finding struct {
	// Name is that of the Cause. Code differs from it for a cause that passes on the agent's warnings.
	Name string           `json:"name"`
	Code spec.WarningCode `json:"code"`
	// Where is the object, setting, file or machine that has it.
	Where string `json:"where"`
	Cause string `json:"cause"`
	// Remedy is empty where Cause says it, too. Each line after its first is a shell command.
	Remedy string `json:"remedy,omitempty"`
}

// String returns the finding as the agent's warnings are written.
func (f Finding) String() string {
	return strings.TrimSuffix(f.Where+": "+f.Cause+": "+f.Remedy, ": ")
}

// Unseen is a cause that could not be looked for.
type Unseen struct {
	Name   string `json:"name"`
	Reason string `json:"reason"`
}

// Report is what was found.
type Report struct {
	Director string    `json:"director,omitempty"`
	Findings []Finding `json:"findings"`
	// Advice does not change the exit status.
	Advice []Finding `json:"advice,omitempty"`
	Unseen []Unseen  `json:"unseen,omitempty"`
}

// secondLook is the time between two looks. What a change of roles leaves behind has gone by then.
const secondLook = 2 * time.Second

// Examine looks for every cause. What it finds it looks for again a little later, with another Director from look, and
// keeps what is still there: a director that is changing its role is not ill.
func Examine(ctx context.Context, look func(context.Context) *Director) Report {
	d := look(ctx).prepare(ctx)
	var all sync.WaitGroup // the first look needs everything that takes time
	all.Go(func() { _, _ = d.adverts() })
	all.Go(func() { _, _ = d.holders() })
	all.Go(func() { _, _ = d.answers() })
	all.Go(func() { _, _ = d.firewall() })
	all.Wait()
	first := examine(ctx, d, Causes())
	if len(first.Findings) == 0 || !goroutine.Sleep(ctx, secondLook) {
		return first
	}
	found := slices.DeleteFunc(Causes(), func(c Cause) bool {
		return !slices.ContainsFunc(first.Findings, func(f Finding) bool { return f.Name == c.Name })
	})
	second := examine(ctx, look(ctx).prepare(ctx), found)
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
			*list = append(*list, Finding{Name: c.Name, Code: w.Code, Where: w.Object.String(), Cause: w.Message, Remedy: w.Fix})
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
	known := d.Status.WarningsOf(spec.Subject{})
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

// Warnings returns HostWarnings as text.
func Warnings(d *Director) []string { return HostWarnings(d).Strings() }
