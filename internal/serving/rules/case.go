package rules

import (
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	// MaxUncertain bounds the wait when a director cannot determine whether its partner does better.
	MaxUncertain = time.Minute
	// MaxBusy bounds the wait for work that is making progress.
	MaxBusy = 10 * time.Minute
	// FillPause is the silence after which an apply counts as finished, if nothing shows otherwise.
	FillPause = 3 * time.Second
	// ElectionWindow is how long a director compares itself with the others after an election.
	ElectionWindow = 10 * time.Second
	// weightsFirst is how long a failing holder leaves the move to its tracker's weight, which needs no API.
	weightsFirst = 100 * time.Millisecond
)

// Case is one question to the table. Apart from the standings, it has what only the asking director knows.
type Case struct {
	Cause             Cause
	Holder, Candidate Standing

	// Lasted is for how long Grounds has had its present result.
	Lasted time.Duration
	// Waited is for how long the candidate has wanted to preempt, and SinceElection how long ago the holder was elected.
	Waited, SinceElection time.Duration
	// HoldDown is the end of the asking director's hold-down, or zero.
	HoldDown time.Time
	// HasResigned means that the holder has already resigned for its present failure.
	HasResigned bool
	// HasWeakened means that the holder's trackers have lowered its priority since its election.
	HasWeakened bool
	// AwaitsTrackers means that the failover to resume was suspended for such a loss of its successor.
	AwaitsTrackers bool

	// Unsynced is why the candidate lacks the open connections, and Incomplete why it may lack services that it is about to get.
	Unsynced, Incomplete string
	// BlockingHook is a running hook of the candidate that its takeover hook would have to wait for.
	BlockingHook string
	// Lagging is why the candidate's database lacks writes from before the request.
	Lagging string
	// ready is the result of serving.Cluster.Ready, for an apply.
	ready spec.Answer
}

// Outcome is what happens to the VIPs. A greater one is closer to a move.
type Outcome int

// The outcomes.
const (
	// Stay lasts until something is repaired or changed, whereas Wait ends by itself.
	Stay Outcome = iota + 1
	Wait
	Move
)

// Decision is the result of the table.
type Decision struct {
	Outcome Outcome
	spec.Ruling
	// Left is how much longer the Grounds have to last, if that is what a Wait is for.
	Left time.Duration
	// Urgent marks a move from a failing holder, which does not wait for the transfer of the newest connections.
	Urgent bool
	// Veto means that a preemption has to wait even if the holder's priority drops.
	Veto bool
}

// next leaves a case to the following rows.
var next Decision

func stay(detail string) Decision {
	return Decision{Outcome: Stay, Ruling: spec.Ruling{Detail: detail}}
}

func wait(detail string) Decision {
	return Decision{Outcome: Wait, Ruling: spec.Ruling{Detail: detail}}
}

func move(detail string) Decision {
	return Decision{Outcome: Move, Ruling: spec.Ruling{Detail: detail}}
}

func waitUntil(end time.Time, detail string) Decision {
	d := wait(detail + ", so it waits until " + end.UTC().Format(time.RFC3339))
	d.Until = end.Round(0)
	return d
}

// after turns a move into a wait, unless no time is left.
func (d Decision) after(left time.Duration) Decision {
	if left > 0 {
		d.Outcome, d.Left = Wait, left
	}
	return d
}

func (d Decision) urgently() Decision {
	d.Urgent = true
	return d
}

func (d Decision) withVeto() Decision {
	d.Veto = true
	return d
}

func (d Decision) endedBy(fix string) Decision {
	d.Fix, d.Failover = fix, spec.Step{}
	return d
}

func (d Decision) endedByFailover(holder Standing) Decision {
	d.Fix = holder.failOver()
	d.Failover = spec.Offer("to move the VIP", "lvs-agent failover "+holder.instance()).On(holder.Director.Name)
	return d
}
