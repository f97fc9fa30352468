// Package doctor looks for what usually goes wrong on a director and around it, and says what mends it. It changes
// nothing. It may send packets that nobody takes for traffic.
//
// A cause is a file with a function that returns a Cause, and its line in Causes. Causes know the director by its desired
// state and its status alone, and this machine by its kernel. They must not know the other parts of the agent.
package doctor

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"
)

// Cause is something that goes wrong.
type Cause struct {
	// Name names it in answers and in the guide.
	Name string
	// Symptom and Remedy are its line in the guide: what people see, and what mends it.
	Symptom, Remedy string
	// Free is whether it costs nothing to look. The agent itself warns of free causes.
	Free bool
	// find looks. An error says why it could not. A free cause's texts have nothing in them that changes all the time,
	// because clients are told of each change.
	find func(context.Context, *Director) ([]Finding, error)
}

// Causes lists every cause. One that explains others comes before them.
func Causes() []Cause {
	return []Cause{
		agentDown(),
		ipvsMissing(),
		schedulerMissing(),
		tableDiffers(),
		forwardingOff(),
		serverLacksAddress(),
		serverAnswersARP(),
		advertsAtOdds(),
		advertsDropped(),
		advertsUnheard(),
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
	}
}

// Finding is a cause that was found.
type Finding struct {
	Name string `json:"name"`
	// Where is the object, setting, file or machine that has it.
	Where string `json:"where"`
	Cause string `json:"cause"`
	// Remedy is empty where Cause says it, too.
	Remedy string `json:"remedy,omitempty"`
}

// String returns the finding as the agent's warnings are written.
func (f Finding) String() string {
	return strings.TrimSuffix(f.Where+": "+f.Cause+": "+f.Remedy, ": ")
}

// explains reports whether a warning of the agent is about the same.
func (f Finding) explains(warning string) bool {
	return strings.Contains(warning, f.Where) && strings.Contains(warning, f.Remedy)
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
	Unseen   []Unseen  `json:"unseen,omitempty"`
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
	all.Wait()
	first := examine(ctx, d, Causes())
	if len(first.Findings) == 0 {
		return first
	}
	select {
	case <-ctx.Done():
		return first
	case <-time.After(secondLook):
	}
	found := slices.DeleteFunc(Causes(), func(c Cause) bool {
		return !slices.ContainsFunc(first.Findings, func(f Finding) bool { return f.Name == c.Name })
	})
	second := examine(ctx, look(ctx).prepare(ctx), found)
	second.Findings = slices.DeleteFunc(second.Findings, func(f Finding) bool {
		return !slices.ContainsFunc(first.Findings, func(o Finding) bool { return o.Name == f.Name && o.Where == f.Where })
	})
	second.Unseen = first.Unseen
	return second
}

func examine(ctx context.Context, d *Director, causes []Cause) Report {
	report := Report{Director: d.Status.Name}
	for _, c := range causes {
		found, err := c.find(ctx, d)
		for _, f := range found {
			f.Name = c.Name
			d.found = append(d.found, f)
		}
		if err != nil {
			report.Unseen = append(report.Unseen, Unseen{Name: c.Name, Reason: err.Error()})
		}
	}
	report.Findings = append([]Finding{}, d.found...)
	return report
}

// Warnings returns the findings of all free causes that the director's warnings do not have yet, as text. It sends
// nothing and does not wait.
func Warnings(d *Director) (all []string) {
	for _, c := range Causes() {
		if !c.Free {
			continue
		}
		found, _ := c.find(context.Background(), d) // who asks the doctor is told what cannot be looked at
		for _, f := range found {
			if !slices.ContainsFunc(d.Status.Warnings, f.explains) {
				all = append(all, f.String())
			}
		}
	}
	return all
}
