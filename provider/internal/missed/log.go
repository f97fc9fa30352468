// Package missed tracks the writes that skip an unreachable director. The other directors store them, so that it stays
// out of service when it returns, and so that a later apply deletes what was destroyed. docs/decisions/readiness.md has
// the design.
package missed

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine/longlock"
	"github.com/lvs-director/terraform-provider-lvs/internal/sets"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
)

// Log is one provider instance's view of the missed changes. A director that stores them is a keeper.
//
// Each keeper is read once. From then on, every change that is added or forgotten here is also sent to the keepers. There
// is at most one change for each director and object, and it names the revision that the director has kept.
type Log struct {
	cluster *cluster.Cluster

	// mu guards the remaining fields. It is held during requests to the directors.
	mu longlock.Mutex
	// keepers are the snapshots that the changes were read from, by director.
	keepers map[string]*spec.Snapshot
	changes map[string]spec.MissedChange
	// spared has the missed deletes that this apply does not make, and swept the directors whose old changes are forgotten.
	spared, swept map[string]bool
	// recorded has the changes that this apply has skipped.
	recorded map[string]bool
	// listed has the directors whose Leftovers were returned.
	listed map[string]bool
	// planned is set once a resource has put the missed deletes into the plan.
	planned bool
	// failures has the warnings that AddWarnings has yet to report.
	failures diag.Diagnostics
}

// NewLog returns a Log that has read nothing yet.
func NewLog(c *cluster.Cluster) *Log {
	return &Log{
		cluster:  c,
		keepers:  map[string]*spec.Snapshot{},
		changes:  map[string]spec.MissedChange{},
		spared:   map[string]bool{},
		swept:    map[string]bool{},
		recorded: map[string]bool{},
		listed:   map[string]bool{},
	}
}

// lock reads what these directors remember, unless that was done before, and takes the mutex.
func (l *Log) lock(ctx context.Context, directors []*cluster.Director) (unlock func()) {
	snapshots := cluster.Snapshots(ctx, directors).Values()

	l.mu.Lock()
	for name, s := range snapshots {
		if l.keepers[name] != nil {
			continue
		}

		l.keepers[name] = s
		for _, m := range s.MissedChanges {
			m.Director = l.localName(s, m.Director)
			if _, known := l.changes[m.ID()]; !known {
				l.changes[m.ID()] = m
			}
		}
	}
	return l.mu.Unlock
}

// Record stores a change on all other directors, and reports whether any has it. result is the ETag
// that the write would have given the object.
func (l *Log) Record(ctx context.Context, m spec.MissedChange, result string) (remembered bool) {
	others, _ := l.cluster.Find(sets.Difference(l.cluster.DirectorNames(), []string{m.Director}))
	defer l.lock(ctx, others)()

	changesOwner := false
	if earlier, again := l.changes[m.ID()]; again {
		changesOwner = slices.ContainsFunc(earlier.Owners, func(id string) bool { return !slices.Contains(m.Owners, id) })
		m = merge(earlier, m)
	}

	// The director has missed nothing if it happens to have the resulting revision, unless it has it under the wrong owner.
	wrongOwner := changesOwner && result != ""
	if result == m.ETag && !wrongOwner {
		l.forget(ctx, m)
		return true
	}

	l.changes[m.ID()] = m
	l.recorded[m.ID()] = true

	remembered, err := l.send(ctx, m.Director, spec.MissedChanges{Remember: []spec.MissedChange{m}})
	if !remembered && err == nil {
		err = errors.New("no other director is reachable to record it")
	}
	if err != nil {
		warnOfUnrecorded(&l.failures, m, remembered, err)
	}
	return remembered
}

// merge combines two changes of one object that a director has missed in a row.
func merge(earlier, later spec.MissedChange) spec.MissedChange {
	merged := later
	merged.ETag = earlier.ETag
	merged.Owners = slices.Compact(slices.Sorted(slices.Values(slices.Concat(earlier.Owners, later.Owners))))

	// A destroy does not delete the object if the resource that takes it over was applied first.
	if later.Deleted && !earlier.Deleted && !sharesOwner(earlier, later) {
		merged.Deleted = false
		merged.ETag = cmp.Or(earlier.ETag, later.ETag)
	}
	return merged
}

// AddWarnings reports the records that could not be stored or removed since the last call.
func (l *Log) AddWarnings(diags *diag.Diagnostics) {
	l.mu.Lock()
	defer l.mu.Unlock()
	diags.Append(l.failures...)
	l.failures = nil
}

// warnOfUnrecorded adds no error, because the write has succeeded: Terraform would taint a new resource, or stop a
// replacement halfway.
func warnOfUnrecorded(diags *diag.Diagnostics, m spec.MissedChange, partly bool, err error) {
	when := "When it returns"
	fix := "apply again"
	if partly {
		when = "If it returns while the directors that have the record are unreachable"
	} else if m.Deleted {
		fix = "delete the object through its API"
	}

	// Terraform merges warnings with the same summary, so the summary names the object.
	diags.AddWarning("Missed Change to "+m.Key+" Was Not Recorded", fmt.Sprintf("Director %s missed the change to %s. %s, it "+
		"may take traffic with its old configuration, so %s as soon as it is back.\n\n%v", m.Director, m.Object(), when, fix, err))
}

func sharesOwner(a, b spec.MissedChange) bool {
	return slices.ContainsFunc(a.Owners, func(id string) bool { return slices.Contains(b.Owners, id) })
}

// Written forgets what directors have missed of an object that they have now got.
func (l *Log) Written(ctx context.Context, directors []string, id cluster.ObjectID) {
	defer l.lock(ctx, nil)()
	for _, name := range directors {
		l.forget(ctx, changeOf(name, id))
	}
}

func changeOf(director string, id cluster.ObjectID) spec.MissedChange {
	return spec.MissedChange{Director: director, Kind: id.Kind, Key: id.Key}
}

// forget drops changes of one director. It needs mu.
func (l *Log) forget(ctx context.Context, changes ...spec.MissedChange) {
	var known []spec.MissedChange
	for _, m := range changes {
		if _, is := l.changes[m.ID()]; is {
			delete(l.changes, m.ID())
			known = append(known, changeOf(m.Director, cluster.ObjectID{Kind: m.Kind, Key: m.Key}))
		}
	}

	const perRequest = 1000
	for some := range slices.Chunk(known, perRequest) {
		// A limited token may not remove the records of other objects. The directors do that themselves.
		_, err := l.send(ctx, some[0].Director, spec.MissedChanges{Forget: some})
		if err != nil && !client.IsStatus(err, http.StatusForbidden) {
			l.failures.AddWarning("Record of a Missed Change Remains", fmt.Sprintf("Director %s has caught up on %s, but may "+
				"still be reported as stale. If so, apply again.\n\n%v", some[0].Director, spec.DescribeMissed(some), err))
		}
	}
}

// send makes a request about one director to the others, and reports whether any accepted it and why the rest did
// not. It needs mu.
func (l *Log) send(ctx context.Context, about string, request spec.MissedChanges) (accepted bool, err error) {
	keepers, _ := l.cluster.Find(sets.Difference(slices.Collect(maps.Keys(l.keepers)), []string{about}))
	sent := cluster.InParallel(ctx, keepers, func(ctx context.Context, d *cluster.Director) (struct{}, error) {
		d.SetPartners(ctx)
		translated := withDirector(request, l.remoteName(l.keepers[d.Name], about))
		return struct{}{}, d.Client.UpdateMissedChanges(ctx, translated)
	})

	for _, name := range slices.Sorted(maps.Keys(sent)) {
		err = errors.Join(err, sent[name].Err)
	}
	return len(sent.Values()) > 0, err
}

// Pending returns the change of an object that a reachable director still lacks. keepers may remember it.
func (l *Log) Pending(ctx context.Context, keepers []*cluster.Director, d *cluster.Director,
	id cluster.ObjectID,
) (m spec.MissedChange, pending bool) {
	unlock := l.lock(ctx, keepers)
	m, pending = l.changes[changeOf(d.Name, id).ID()]
	unlock()
	if !pending {
		return m, false
	}

	s, err := d.Snapshot(ctx)
	return m, err == nil && m.Pending(s)
}

// Concerns reports whether a director is known to have missed anything.
func (l *Log) Concerns(director string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.of(director) != nil
}

// returned lists the directors that have missed changes and respond, with their shared snapshots. It needs mu.
func (l *Log) returned(ctx context.Context) map[string]*spec.Snapshot {
	names := map[string]bool{}
	for _, m := range l.changes {
		names[m.Director] = true
	}

	directors, _ := l.cluster.Find(slices.Collect(maps.Keys(names)))
	return cluster.Snapshots(ctx, directors).Values()
}

// of returns the changes of a director. It needs mu.
func (l *Log) of(director string) (changes []spec.MissedChange) {
	for _, m := range l.changes {
		if m.Director == director {
			changes = append(changes, m)
		}
	}
	return changes
}
