// Package store persists a director's desired state in a bbolt file. Each change is atomic, and Desired returns only
// what would survive a restart. The same file holds the ledgers, which record what the agent has added to the kernel so
// that it never removes anything else.
//
// The package knows neither the API nor the kernel, and does not validate objects. It does verify the file's integrity:
// if the file is corrupt, Open returns a DamagedError and reads nothing from it.
package store

import (
	"errors"
	"sync"

	"go.etcd.io/bbolt"

	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine/longlock"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Store holds the desired state. It is safe for concurrent use.
//
// It has two versions of that state. desired is what the disk has, and the only one that readers see. pending is desired
// plus the batch that is being written and the open batch, and the one that updates build on. A successful write advances
// desired, and a failed one resets pending.
//
// writing is locked before mu or ledgerMu. mu is never held during a disk write, so a stalled disk does not block Desired.
type Store struct {
	db *bbolt.DB // nil for an in-memory store
	// recorded is the callback of OnRecorded, or nil before that.
	recorded func(spec.Desired, []spec.Change, spec.HistoryEntry)
	// wrap runs each write transaction.
	wrap func(transaction func() error) error
	// degraded is the reason why changes are rejected, or nil.
	degraded error

	mu      sync.RWMutex
	desired spec.Desired // as on disk
	pending spec.Desired // with the changes that wait for the disk
	next    *batch       // collects changes while another batch is written; nil when there are none
	// history is used only without a file.
	history memoryHistory

	writing longlock.Mutex // held while a batch is written
	// historyIndex describes the history in the file. writing guards it.
	historyIndex historyIndex

	// ledgerMu guards the next two fields.
	ledgerMu longlock.Mutex
	// ledgers has the encoded entries of each ledger, whether or not they have reached the disk.
	ledgers map[string][]byte
	// postponed names the ledgers that were set while the store was suspended.
	postponed    map[string]bool
	ledgerWriter ledgerWriter

	space    diskSpace
	stall    stallWatch
	warnings []string
	// suspended is the path of the file while another process may have it.
	suspended string
}

// InMemory returns an empty store that persists nothing.
func InMemory() *Store {
	empty := spec.Desired{}.Clone()
	return &Store{
		desired:   empty,
		pending:   empty,
		ledgers:   map[string][]byte{},
		postponed: map[string]bool{},
		wrap:      func(transaction func() error) error { return transaction() },
	}
}

// NewDegraded returns an empty store that rejects every change with reason. It takes the place of a file that cannot be read.
func NewDegraded(reason error) *Store {
	s := InMemory()
	s.degraded = reason
	return s
}

// Degraded returns the reason why the store rejects changes and does not hold the desired state, or nil.
func (s *Store) Degraded() error { return s.degraded }

// Open opens the file at path, or creates it in an existing directory. Only its owner can read it. Open returns a
// DamagedError if the file is corrupt, or was set aside and not replaced.
func Open(path string) (*Store, error) {
	db, err := openFile(path)
	if err != nil {
		return nil, err
	}

	s := InMemory()
	s.db = db
	err = s.makePrivate(path)
	if err == nil {
		err = s.load(path)
	}
	if err != nil {
		return nil, errors.Join(err, db.Close())
	}

	s.pending = s.desired
	return s, nil
}

// Warnings returns what was wrong with the file when it was opened, although it can be used.
func (s *Store) Warnings() []string { return s.warnings }

// Close releases the file.
func (s *Store) Close() error {
	if s.db == nil {
		return nil
	}

	s.ledgerMu.Lock()
	defer s.ledgerMu.Unlock()
	return errors.Join(s.syncLedgers(), s.db.Close())
}

// OnRecorded registers f to be called with changes once they are stored, in their order, with the state after them and the
// write's history entry. Call OnRecorded before anything is stored. f must not block or call the store.
func (s *Store) OnRecorded(f func(spec.Desired, []spec.Change, spec.HistoryEntry)) { s.recorded = f }

// WrapWrites has wrap run each write transaction, so that a simulated disk can delay it or fail. Call it before anything
// is stored.
func (s *Store) WrapWrites(wrap func(transaction func() error) error) { s.wrap = wrap }

// Desired returns the state as last stored. It is shared: do not write to its maps.
func (s *Store) Desired() spec.Desired {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.desired
}
