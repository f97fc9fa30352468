// Package reverted remembers the drift that the agent has repaired by itself, so that a later plan can report it. It reads
// only events, and does not know the reconcilers.
package reverted

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	// retention is a day and a margin, so that a nightly job that starts late misses nothing.
	retention = 26 * time.Hour
	// burst joins the restorations of one command. netplan apply, for example, removes a VIP twice.
	burst = 2 * time.Second
	// capacity bounds the memory if another program keeps changing a large table.
	capacity = 1000
	// maxListed bounds the size of the status, which the other directors poll.
	maxListed = 20
)

// Record counts the repairs of each difference. The zero value is ready to use. It is safe for concurrent use.
//
// It has one entry for each difference, in the order of their last repairs. An entry lasts until retention has passed
// without a repair, so its count can cover more than that.
type Record struct {
	mu      sync.Mutex
	entries []entry
}

type entry struct {
	spec.RevertedDrift
	repair spec.RepairKind
}

// Note records the repairs among some events. An event without a time has just happened.
func (r *Record) Note(events ...spec.Event) {
	for _, e := range events {
		if e.Type == spec.EventDriftRepaired && e.Drift.Repair != "" {
			e.Time = cmp.Or(e.Time, time.Now().Round(0))
			r.add(e.Repaired(), e.Drift.Repair)
		}
	}
}

func (r *Record) add(d spec.Drift, repair spec.RepairKind) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.expire(d.Repaired)

	latest := entry{spec.RevertedDrift{Drift: d, Count: 1, First: d.Repaired}, repair}
	if i := slices.IndexFunc(r.entries, func(e entry) bool { return e.Repeats(d) }); i >= 0 {
		latest = r.entries[i].followedBy(latest)
		r.entries = slices.Delete(r.entries, i, i+1)
	}

	// A network restart on a host with many VIPs must not displace what an operator has to see.
	if len(r.entries) == capacity {
		oldest := max(0, slices.IndexFunc(r.entries, entry.isRoutine))
		r.entries = slices.Delete(r.entries, oldest, oldest+1)
	}
	r.entries = append(r.entries, latest)
}

// followedBy returns the entry after another repair of the same difference.
func (e entry) followedBy(next entry) entry {
	switch {
	case e.repair == spec.RepairRestored && next.Repaired.Sub(e.Repaired) < burst:
		return e
	case e.isRoutine() && next.Repaired.Sub(e.First) >= retention:
		// A daily restart of the network must not add up.
		return next
	}

	next.Count, next.First = e.Count+1, e.First
	return next
}

// isRoutine reports whether a restart of the network or the firewall explains an entry.
func (e entry) isRoutine() bool { return e.repair == spec.RepairRestored && !e.Recurs() }

func (r *Record) expire(now time.Time) {
	r.entries = slices.DeleteFunc(r.entries, func(e entry) bool { return now.Sub(e.Repaired) >= retention })
}

// Recent returns the differences that are worth reporting.
func (r *Record) Recent(now time.Time) spec.RevertedDrifts {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.expire(now)

	var recurring, others []spec.RevertedDrift
	for _, e := range slices.Backward(r.entries) {
		switch {
		case e.Recurs():
			recurring = append(recurring, e.RevertedDrift)
		case !e.isRoutine():
			others = append(others, e.RevertedDrift)
		}
	}

	all := append(recurring, others...)
	return spec.RevertedDrifts{Latest: all[:min(len(all), maxListed)], Total: len(all)}
}
