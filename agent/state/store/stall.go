package store

import (
	"fmt"
	"sync/atomic"
	"time"
)

// stalledAfter is how long a write may take before the disk counts as stalled.
const stalledAfter = 10 * time.Second

var errStalled = fmt.Errorf("a write has been waiting for the disk for more than %s", stalledAfter)

// stallWatch counts the writes in progress that have exceeded stalledAfter.
type stallWatch struct{ overdue atomic.Int64 }

func (s *stallWatch) begin() (end func()) {
	timer := time.AfterFunc(stalledAfter, func() { s.overdue.Add(1) })
	return func() {
		if !timer.Stop() {
			s.overdue.Add(-1)
		}
	}
}

// Sync returns when a transaction that changes nothing has reached the disk.
func (s *Store) Sync() error {
	if s.db == nil {
		return nil
	}
	return s.change(func(*writer) error { return nil })
}
