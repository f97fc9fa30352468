package store

import (
	"errors"
	"fmt"
	"slices"
	"syscall"
	"time"

	bolterrors "go.etcd.io/bbolt/errors"

	"github.com/lvs-director/terraform-provider-lvs/internal/failpoint"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// DiskFullError indicates that the disk has no space for a change. No part of the change is stored.
type DiskFullError struct {
	Path string
	Err  error
}

// Error describes the problem and its fix.
func (e *DiskFullError) Error() string {
	return fmt.Sprintf("there is no room for %s: free disk space and try again (%v)", e.Path, e.Err)
}

// Unwrap returns the system error.
func (e *DiskFullError) Unwrap() error { return e.Err }

// batch is a group commit: the changes of all Update calls that arrived while the previous batch was being written. Syncing
// many changes takes no longer than syncing one.
//
// A batch passes through three phases:
//
//   - Open: it is Store.next, and callers add their updates under Store.mu.
//   - Being written: the first of its callers to get Store.writing has closed it, and writes it for all of them.
//   - Finished: the others get Store.writing in turn, and only read the result.
//
// At most one batch is open, and at most one is being written. If that write fails, the open batch finishes with the same
// error and is never written.
type batch struct {
	updates []update
	// finished is set once err is the result of the batch. Store.writing guards both.
	finished bool
	err      error
}

// update is the changes of one call, and the state after them.
type update struct {
	changes []spec.Change
	after   spec.Desired
	entry   spec.HistoryEntry
}

// Update calls decide with the current state, stores the returned changes atomically, and returns the new state. Calls are
// serialized. Every update that changes more than plan notes increments the revision.
//
// The state that decide sees may itself be waiting for the disk. Update returns when both are stored. If the earlier
// state cannot be stored, the update fails, too.
func (s *Store) Update(decide func(spec.Desired) ([]spec.Change, error)) (spec.Desired, error) {
	return s.UpdateAs(agentAuthor, decide)
}

// UpdateAs is Update with the author that the history records, in the same transaction.
func (s *Store) UpdateAs(author spec.Author, decide func(spec.Desired) ([]spec.Change, error)) (spec.Desired, error) {
	if s.degraded != nil {
		return s.Desired(), s.degraded
	}

	joined, after, err := s.join(author, decide)
	if err != nil {
		return s.Desired(), err
	}
	if joined == nil {
		return after, nil
	}

	s.writing.Lock()
	defer s.writing.Unlock()

	// Another caller may have finished the batch while this one waited for the lock.
	if !joined.finished {
		s.commit(joined)
	}
	if joined.err != nil {
		return s.Desired(), fmt.Errorf("store the change: %w", joined.err)
	}
	return after, nil
}

// join adds the changes to the next batch. It returns no batch if there is nothing to wait for.
func (s *Store) join(author spec.Author, decide func(spec.Desired) ([]spec.Change, error)) (*batch, spec.Desired, error) {
	s.mu.Lock()
	defer s.mu.Unlock()

	changes, err := decide(s.pending)
	if err != nil {
		return nil, s.desired, err
	}

	if len(changes) == 0 {
		if s.pending.Revision == s.desired.Revision {
			return nil, s.desired, nil
		}

		// The decision rests on changes that a crash could still roll back, so its caller waits for them.
		return s.openBatch(), s.pending, nil
	}

	after, err := s.pending.With(changes...)
	if err != nil {
		return nil, s.desired, err
	}
	if slices.ContainsFunc(changes, incrementsRevision) {
		after.Revision++
	}

	entry := spec.NewHistoryEntry(s.pending, changes)
	entry.Time = time.Now()
	entry.Revision = after.Revision
	entry.Author = author

	b := s.openBatch()
	b.updates = append(b.updates, update{changes: changes, after: after, entry: entry})
	s.pending = after
	return b, after, nil
}

// incrementsRevision is false only for plan notes, because a plan that is never applied must have no effect.
func incrementsRevision(c spec.Change) bool { return c.Kind != spec.KindPlanNote }

// openBatch returns the batch that accepts updates, and starts one if there is none. The caller holds mu.
func (s *Store) openBatch() *batch {
	if s.next == nil {
		s.next = &batch{}
	}
	return s.next
}

// commit writes the open batch for all callers that joined it. The caller holds writing.
func (s *Store) commit(b *batch) {
	// Close the batch. While it is written, mu is free, so readers continue and later updates join another batch.
	s.mu.Lock()
	s.next = nil
	s.mu.Unlock()

	b.err = s.write(b.updates)
	failpoint.Reach(failpoint.Persisted)
	b.finished = true

	s.mu.Lock()
	defer s.mu.Unlock()

	if b.err != nil {
		s.discardPending(b.err)
		return
	}
	s.publish(b.updates)
}

// discardPending returns to the stored state after a failed write. The caller holds writing and mu.
func (s *Store) discardPending(err error) {
	s.pending = s.desired

	// The open batch fails too, because it builds on changes that are not stored.
	if s.next != nil {
		s.next.finished = true
		s.next.err = err
		s.next = nil
	}
}

// publish makes stored updates visible to readers and callbacks, in their order. The caller holds mu.
func (s *Store) publish(updates []update) {
	for _, u := range updates {
		s.desired = u.after
		if s.db == nil {
			s.history.record(u.entry)
		}
		if s.recorded != nil {
			s.recorded(u.after, u.changes, u.entry)
		}
	}
}

// write stores updates with their history entries and the last revision, in one transaction.
func (s *Store) write(updates []update) error {
	if s.db == nil || len(updates) == 0 {
		return nil
	}

	return s.change(func(w *writer) error {
		for _, u := range updates {
			for _, c := range u.changes {
				if err := w.change(c); err != nil {
					return err
				}
			}
			if err := w.record(u.entry, &s.historyIndex); err != nil {
				return err
			}
		}

		failpoint.Reach(failpoint.Written)
		return w.putNumber(keyRevision, updates[len(updates)-1].after.Revision)
	})
}

// change runs f in one transaction, and records a stalled or failing disk for Unwritable.
func (s *Store) change(f func(*writer) error) error {
	endWatch := s.stall.begin()
	defer endWatch()

	err := s.wrap(func() error { return inTransaction(s.db, f) })
	if errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) {
		err = &DiskFullError{Path: s.db.Path(), Err: err}
	}
	s.space.recordWrite(s.db.Path(), err)

	if errors.Is(err, bolterrors.ErrDatabaseNotOpen) {
		return ErrSuspended
	}
	return err
}
