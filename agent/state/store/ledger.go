package store

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Ledger is a persistent set of the objects that the agent has added to the kernel. An entry is recorded before its object
// is created, and removed after the object is deleted, so the ledger identifies the agent's objects after a crash. No method
// blocks on a stalled disk: see ledgerTimeout.
type Ledger[T comparable] struct {
	store *Store
	name  string
	// last caches the entries, so that adding one does not reprocess all others. The store's ledgerMu guards it.
	last struct {
		data []byte
		all  []T
		has  map[T]bool
	}
}

// LedgerOf returns the ledger of that name. One name holds one type.
func LedgerOf[T comparable](s *Store, name string) *Ledger[T] {
	return &Ledger[T]{store: s, name: name}
}

// Entries returns the entries in the order in which they were recorded.
func (l *Ledger[T]) Entries() ([]T, error) {
	l.store.ledgerMu.Lock()
	defer l.store.ledgerMu.Unlock()
	err := l.read()
	return slices.Clone(l.last.all), err
}

// Record adds entries. It writes nothing if all already exist.
func (l *Ledger[T]) Record(entries ...T) error {
	l.store.ledgerMu.Lock()
	defer l.store.ledgerMu.Unlock()
	if err := l.read(); err != nil {
		return err
	}

	var more []T
	for _, e := range entries {
		if !l.last.has[e] && !slices.Contains(more, e) {
			more = append(more, e)
		}
	}
	if len(more) == 0 {
		return nil
	}

	// Only the new entries are encoded. Their JSON array is joined to the stored one.
	data, err := spec.Encode(more)
	if err == nil && len(l.last.all) > 0 {
		data = slices.Concat(l.last.data[:len(l.last.data)-1], []byte(","), data[1:])
	}
	if err := l.write(data, err, l.store.saveLedger); err != nil {
		return err
	}

	l.last.all = append(l.last.all, more...)
	for _, e := range more {
		l.last.has[e] = true
	}
	return nil
}

// Forget removes entries.
func (l *Ledger[T]) Forget(entries ...T) error {
	return l.replace(l.store.saveLedger, func(all []T) []T {
		gone := make(map[T]bool, len(entries))
		for _, e := range entries {
			gone[e] = true
		}
		return slices.DeleteFunc(slices.Clone(all), func(e T) bool { return gone[e] })
	})
}

// Set replaces all entries. It writes nothing if they are the same.
//
// It stores what the agent has observed, and that goes on during a handover. So unlike Record, on which a change of the
// kernel depends, it does not fail while the store is suspended: Continue writes the entries.
func (l *Ledger[T]) Set(entries ...T) error {
	return l.replace(l.store.saveOrPostponeLedger, func([]T) []T { return entries })
}

func (l *Ledger[T]) replace(save saveFunc, change func([]T) []T) error {
	l.store.ledgerMu.Lock()
	defer l.store.ledgerMu.Unlock()
	if err := l.read(); err != nil {
		return err
	}

	all := change(l.last.all)
	data, err := spec.Encode(all)
	if err := l.write(data, err, save); err != nil {
		return err
	}
	l.remember(all)
	return nil
}

// read loads the entries, unless the cache is current.
func (l *Ledger[T]) read() error {
	data := l.store.ledgers[l.name]
	if l.last.has != nil && bytes.Equal(data, l.last.data) {
		return nil
	}

	var all []T
	if data != nil {
		if err := spec.Decode(data, &all); err != nil {
			return fmt.Errorf("read the ledger of %s: %w", l.name, err)
		}
	}

	l.last.data = data
	l.remember(all)
	return nil
}

func (l *Ledger[T]) remember(all []T) {
	l.last.all = slices.Clone(all)
	l.last.has = make(map[T]bool, len(all))
	for _, e := range all {
		l.last.has[e] = true
	}
}

// saveFunc saves the encoded entries of a ledger.
type saveFunc func(name string, data []byte) error

// write saves all entries, encoded as data unless that has failed.
func (l *Ledger[T]) write(data []byte, err error, save saveFunc) error {
	switch {
	case err != nil:
	case bytes.Equal(data, l.last.data):
		return nil
	case l.store.degraded != nil:
		err = l.store.degraded
	case l.store.db != nil:
		err = save(l.name, data)
	}
	if err != nil {
		return fmt.Errorf("write the ledger of %s: %w", l.name, err)
	}

	l.store.ledgers[l.name] = data
	l.last.data = data
	return nil
}
