package spec

import (
	"fmt"
	"time"
)

// Drift is one difference between a director's desired state and its kernel.
type Drift struct {
	Kind   Kind   `json:"kind"`
	Name   string `json:"name" doc:"name of the instance or service; default for the IPVS settings"`
	Server string `json:"server,omitempty" doc:"address:port of the real server"`
	Field  string `json:"field"`
	Actual string `json:"actual"`
	Want   string `json:"want"`
	// Repaired is only set for drift that was repaired.
	Repaired time.Time `json:"repaired,omitzero" doc:"when it was repaired; omitted until then"`
}

// Repeats reports whether both are about the same field and desired value. The other program's value may vary.
func (d Drift) Repeats(other Drift) bool {
	sameObject := d.Kind == other.Kind && d.Name == other.Name && d.Server == other.Server
	return sameObject && d.Field == other.Field && d.Want == other.Want
}

// RepairKind is how the agent has repaired drift by itself. It is empty if the drift policy left the repair to others.
type RepairKind string

const (
	// RepairReverted undoes a change that another program has made on purpose.
	RepairReverted RepairKind = "reverted"
	// RepairRestored adds a VIP, a route or rules again, which a restart of the network or the firewall removes.
	RepairRestored RepairKind = "restored"
)

// RevertedDrift is a difference that the agent has repaired by itself, with the values and the time of the last repair.
type RevertedDrift struct {
	Drift
	Count int       `json:"count" doc:"number of repairs since first"`
	First time.Time `json:"first" doc:"time of the first repair"`
}

// recurringRepairs is how many repairs of one difference suggest that a program competes with the agent.
const recurringRepairs = 3

// Recurs reports whether the difference keeps coming back.
func (r RevertedDrift) Recurs() bool { return r.Count >= recurringRepairs }

// String returns, for example, "real server web/192.0.2.21:80: weight was 0, want 1 (once, at 2026-01-02 15:04:05 UTC)".
func (r RevertedDrift) String() string {
	const layout = time.DateTime + " MST"
	last := r.Repaired.UTC().Format(layout)

	when := "once, at " + last
	if r.Count > 1 {
		when = fmt.Sprintf("%d times since %s, last at %s", r.Count, r.First.UTC().Format(layout), last)
	}
	return fmt.Sprintf("%s: %s was %s, want %s (%s)", r.object(), r.Field, r.Actual, r.Want, when)
}

func (d Drift) object() string {
	switch {
	case d.Kind == KindIPVSSettings:
		return "IPVS settings"
	case d.Server != "":
		return d.Kind.Named(d.Name + "/" + d.Server).String()
	}
	return d.Kind.Named(d.Name).String()
}

// RevertedDrifts has what a director has repaired by itself in about the last day.
type RevertedDrifts struct {
	Latest []RevertedDrift `json:"latest" doc:"up to 20 differences: those that recur come first, and then the newest"`
	Total  int             `json:"total" doc:"number of differences, including those that are not listed"`
}

// LastRecurrence returns when a difference that recurs was last repaired, or zero.
func (r RevertedDrifts) LastRecurrence() time.Time {
	if len(r.Latest) == 0 || !r.Latest[0].Recurs() {
		return time.Time{}
	}
	return r.Latest[0].Repaired
}
