package store

import (
	"maps"
	"sync"
	"time"
)

// ledgerTimeout is how long a ledger waits for the disk. Takeovers and health changes share locks with the users of
// ledgers, so on a stalled disk the write finishes in the background.
const ledgerTimeout = 500 * time.Millisecond

// ledgerWriter has the ledgers whose latest content is not on disk yet.
//
// At most one flush runs at a time. It takes everything in unsaved, and puts back what it fails to write, unless newer
// content has arrived. mu guards both fields, and is not held during a write.
type ledgerWriter struct {
	mu      sync.Mutex
	unsaved map[string][]byte
	// result receives the outcome of the flush in progress. It is nil if there is none.
	result chan error
}

// saveLedger writes a ledger, or queues it if the disk is stalled. After an error, the ledger is unchanged. The caller
// holds ledgerMu.
func (s *Store) saveLedger(name string, data []byte) error {
	w := &s.ledgerWriter
	w.mu.Lock()
	before := maps.Clone(w.unsaved)
	stalled := w.result != nil
	w.queue(name, data)
	result := s.startFlush()
	w.mu.Unlock()

	// An earlier flush is still running, so it has exceeded ledgerTimeout. It writes this ledger next.
	if stalled {
		return nil
	}

	select {
	case <-time.After(ledgerTimeout):
		return nil
	case err := <-result:
		if err != nil {
			w.mu.Lock()
			w.unsaved = before
			w.mu.Unlock()
		}
		return err
	}
}

// saveOrPostponeLedger is saveLedger, but leaves the write to Continue while the store is suspended. The caller holds ledgerMu.
func (s *Store) saveOrPostponeLedger(name string, data []byte) error {
	if s.suspended != "" {
		s.postponed[name] = true
		return nil
	}
	return s.saveLedger(name, data)
}

// queuePostponedLedgers starts to write what was set while the store was suspended. The caller holds ledgerMu.
func (s *Store) queuePostponedLedgers() {
	w := &s.ledgerWriter
	w.mu.Lock()
	defer w.mu.Unlock()

	for name := range s.postponed {
		w.queue(name, s.ledgers[name])
		s.startFlush()
	}
	clear(s.postponed)
}

// queue adds a ledger to the next flush. The caller holds w.mu.
func (w *ledgerWriter) queue(name string, data []byte) {
	if w.unsaved == nil {
		w.unsaved = map[string][]byte{}
	}
	w.unsaved[name] = data
}

// syncLedgers waits until all ledgers are on disk. The caller holds ledgerMu.
func (s *Store) syncLedgers() error {
	s.ledgerWriter.mu.Lock()
	result := s.startFlush()
	s.ledgerWriter.mu.Unlock()
	return <-result
}

// startFlush starts a flush unless one is in progress. The caller holds ledgerWriter.mu.
func (s *Store) startFlush() <-chan error {
	w := &s.ledgerWriter
	if w.result == nil {
		w.result = make(chan error, 1)
		go s.flushLedgers()
	}
	return w.result
}

// flushLedgers writes until nothing is unsaved. What fails stays queued for the next flush.
func (s *Store) flushLedgers() {
	w := &s.ledgerWriter
	w.mu.Lock()
	defer w.mu.Unlock()

	var err error
	for len(w.unsaved) > 0 && err == nil {
		batch := w.unsaved
		w.unsaved = nil

		w.mu.Unlock()
		err = s.change(func(tx *writer) error { return tx.putAll(bucketLedger, batch) })
		w.mu.Lock()

		if err != nil {
			maps.Copy(batch, w.unsaved)
			w.unsaved = batch
		}
	}

	w.result <- err
	w.result = nil
}
