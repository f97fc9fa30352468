package store

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"
	"time"

	"go.etcd.io/bbolt"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// bucketHistory has the history by sequence number, and keyHistoryBytes is the size of its entries.
var bucketHistory, keyHistoryBytes = []byte("history"), []byte("history_bytes")

const (
	// maxHistoryBytes bounds the history on disk. The oldest entries are evicted.
	maxHistoryBytes = 2 << 20
	// maxHistoryInMemory is the number of entries that a store without a file keeps.
	maxHistoryInMemory = 1000
)

// agentAuthor is the author of changes that no request makes.
var agentAuthor = spec.Author{Caller: "lvs-agent"}

// History returns the newest entries that match, oldest first.
func (s *Store) History(f spec.HistoryFilter) (h spec.History, err error) {
	add := func(e spec.HistoryEntry) (wantsMore bool) {
		if selected, matches := f.Select(e); matches {
			h.Entries = append(h.Entries, selected)
		}
		return len(h.Entries) < f.Limit
	}
	if s.db == nil {
		s.mu.RLock()
		defer s.mu.RUnlock()
		for _, e := range slices.Backward(s.history) {
			if !add(e) {
				break
			}
		}
	} else {
		err = s.db.View(func(tx *bbolt.Tx) error { return readHistory(tx, add) })
	}
	slices.Reverse(h.Entries)
	return h, err
}

// readHistory calls f for each entry, newest first, until it returns false.
func readHistory(tx *bbolt.Tx, f func(spec.HistoryEntry) bool) error {
	cursor := tx.Bucket(bucketHistory).Cursor()
	for key, data := cursor.Last(); key != nil; key, data = cursor.Prev() {
		var e spec.HistoryEntry
		if err := spec.DecodeAnswer(bytes.NewReader(data), &e); err != nil {
			return fmt.Errorf("history entry %x: %w", key, err)
		}
		if !f(e) {
			break
		}
	}
	return nil
}

// record appends an entry that has objects, and deletes the oldest ones beyond the bound.
func (w *writer) record(e spec.HistoryEntry) error {
	if len(e.Objects) == 0 {
		return nil
	}
	data, err := spec.Encode(e)
	if err != nil {
		return err
	}
	size, err := number(w.tx, keyHistoryBytes)
	if err != nil {
		return err
	}
	bucket, sequence := w.tx.Bucket(bucketHistory), uint64(1)
	bucket.FillPercent = 1 // keys only grow
	if last, _ := bucket.Cursor().Last(); last != nil {
		sequence += binary.BigEndian.Uint64(last)
	}
	err = w.put(bucketHistory, binary.BigEndian.AppendUint64(nil, sequence), data)
	for size += uint64(len(data)); err == nil && size > maxHistoryBytes; {
		key, oldest := bucket.Cursor().First()
		size -= uint64(len(oldest))
		err = w.put(bucketHistory, bytes.Clone(key), nil)
	}
	if err != nil {
		return err
	}
	return w.putNumber(keyHistoryBytes, size)
}

// recordRestore keeps the history of the replaced file, if it had one, since that is newer than the backup's.
func (w *writer) recordRestore(replaced map[string][]byte) error {
	if len(replaced) > 0 {
		size := 0
		for _, data := range replaced {
			size += len(data)
		}
		if err := cmp.Or(w.replaceAll(bucketHistory, replaced), w.putNumber(keyHistoryBytes, uint64(size))); err != nil {
			return err
		}
	}
	revision, err := number(w.tx, keyRevision)
	if err != nil {
		return err
	}
	return w.record(spec.HistoryEntry{Time: time.Now(), Revision: revision, Author: agentAuthor,
		Objects: []spec.ObjectEdit{{Subject: spec.Subject{Name: "the whole state"}, Action: "restored"}}})
}
