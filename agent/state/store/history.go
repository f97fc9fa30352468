package store

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"maps"
	"slices"
	"time"

	"go.etcd.io/bbolt"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

var (
	// bucketHistory has the history by sequence number, and keyHistoryBytes is the size of its entries.
	bucketHistory, keyHistoryBytes = []byte("history"), []byte("history_bytes")
	// keyHistoryGaps has the historyGaps. It is in bucketHistory, before the first entry, so that a restore keeps both together.
	keyHistoryGaps = historyKey(0)
)

const (
	// maxHistoryBytes bounds each partition of the history on disk.
	maxHistoryBytes = 2 << 20
	// maxHistoryInMemory is the number of entries in each partition of a store without a file.
	maxHistoryInMemory = 1000
)

// agentAuthor is the author of changes that no request makes.
var agentAuthor = spec.Author{Caller: "lvs-agent"}

func historyKey(sequence uint64) []byte { return binary.BigEndian.AppendUint64(nil, sequence) }

// History returns the newest entries that match, oldest first, and which matching changes it may lack.
func (s *Store) History(f spec.HistoryFilter) (h spec.History, err error) {
	add := func(e spec.HistoryEntry) (wantsMore bool) {
		selected, matches := f.Select(e)
		switch {
		case matches && len(h.Entries) >= f.Limit:
			h.Limited = true
		case matches:
			h.Entries = append(h.Entries, selected)
		case f.MayMatchUnlisted(e):
			h.Abridged++
		}
		return !h.Limited
	}

	if s.db == nil {
		s.mu.RLock()
		defer s.mu.RUnlock()
		s.history.read(add)
		h.Gaps = s.history.gaps.matching(f)
	} else {
		err = s.db.View(func(tx *bbolt.Tx) error {
			gaps, err := readGaps(tx)
			h.Gaps = gaps.matching(f)
			return cmp.Or(err, readHistory(tx, add))
		})
	}

	slices.Reverse(h.Entries)
	h.Complete = len(h.Gaps) == 0 && !h.Limited && h.Abridged == 0
	return h, err
}

// readHistory calls f for each entry, newest first, until it returns false.
func readHistory(tx *bbolt.Tx, f func(spec.HistoryEntry) bool) error {
	cursor := tx.Bucket(bucketHistory).Cursor()
	for key, data := cursor.Last(); key != nil && !bytes.Equal(key, keyHistoryGaps); key, data = cursor.Prev() {
		e, err := decodeEntry(key, data)
		if err != nil || !f(e) {
			return err
		}
	}
	return nil
}

func decodeEntry(key, data []byte) (e spec.HistoryEntry, _ error) {
	if err := spec.DecodeAnswer(bytes.NewReader(data), &e); err != nil {
		return e, fmt.Errorf("history entry %x: %w", key, err)
	}
	return e, nil
}

// readGaps returns what the history has lost.
func readGaps(tx *bbolt.Tx) (gaps historyGaps, _ error) {
	key, data := tx.Bucket(bucketHistory).Cursor().First()
	switch {
	case key == nil, bytes.Equal(key, historyKey(1)):
		return gaps, nil
	case bytes.Equal(key, keyHistoryGaps):
		if err := spec.DecodeAnswer(bytes.NewReader(data), &gaps); err != nil {
			return gaps, fmt.Errorf("gaps of the history: %w", err)
		}
		return gaps, nil
	}

	// Agents before 0.5.0 evicted the oldest entries without a record.
	oldest, err := decodeEntry(key, data)
	return historyGaps{AnyCaller: oldest.Time}, err
}

// updateGaps edits the record of what the history has lost.
func (w *writer) updateGaps(edit func(*historyGaps)) error {
	gaps, err := readGaps(w.tx)
	if err != nil {
		return err
	}
	edit(&gaps)

	data, err := spec.Encode(gaps)
	if err != nil {
		return err
	}
	return w.put(bucketHistory, keyHistoryGaps, data)
}

// record appends an entry that has objects, and evicts what exceeds the bound. index is a cache from earlier calls.
func (w *writer) record(e spec.HistoryEntry, index *historyIndex) error {
	if len(e.Objects) == 0 {
		return nil
	}
	data, err := spec.Encode(e)
	if err != nil {
		return err
	}
	sizeBefore, err := number(w.tx, keyHistoryBytes)
	if err != nil {
		return err
	}

	bucket := w.tx.Bucket(bucketHistory)
	bucket.FillPercent = 1 // keys only grow
	var last uint64
	if key, _ := bucket.Cursor().Last(); key != nil {
		last = binary.BigEndian.Uint64(key)
	}

	// The index is stale after a start, a failed transaction, or a write by another process during an upgrade.
	if index.last != last || uint64(index.size()) != sizeBefore {
		*index = indexHistory(w.tx)
	}

	if err := w.put(bucketHistory, historyKey(last+1), data); err != nil {
		return err
	}
	index.add(last+1, len(data), e)
	if err := w.deleteEntries(index.evict(maxHistoryBytes)); err != nil {
		return err
	}
	return w.putNumber(keyHistoryBytes, uint64(index.size()))
}

// indexHistory reads the index of all entries.
func indexHistory(tx *bbolt.Tx) (index historyIndex) {
	cursor := tx.Bucket(bucketHistory).Cursor()
	for key, data := cursor.Seek(historyKey(1)); key != nil; key, data = cursor.Next() {
		e, _ := decodeEntry(key, data) // an unreadable entry must not block writes, and is evicted like any other
		index.add(binary.BigEndian.Uint64(key), len(data), e)
	}
	return index
}

// deleteEntries deletes evicted entries, and records the gap that they leave.
func (w *writer) deleteEntries(evicted []indexedEntry) error {
	if len(evicted) == 0 {
		return nil
	}
	if err := w.updateGaps(func(gaps *historyGaps) { gaps.add(evicted) }); err != nil {
		return err
	}
	for _, e := range evicted {
		if err := w.put(bucketHistory, historyKey(e.sequence), nil); err != nil {
			return err
		}
	}
	return nil
}

// recordRestore keeps the history of the replaced file, since that is newer than the backup's. Without one, the changes
// since the backup are lost.
func (w *writer) recordRestore(replaced map[string][]byte) (err error) {
	now := time.Now()
	if len(replaced) > 0 {
		err = w.replaceAll(bucketHistory, replaced)
	} else {
		err = w.updateGaps(func(gaps *historyGaps) { gaps.addForAnyCaller(now) })
	}
	if err != nil {
		return err
	}

	revision, err := number(w.tx, keyRevision)
	if err != nil {
		return err
	}
	restored := spec.ObjectEdit{Subject: spec.Subject{Name: "the whole state"}, Action: "restored"}
	return w.record(spec.HistoryEntry{Time: now, Revision: revision, Author: agentAuthor, Objects: []spec.ObjectEdit{restored}}, &historyIndex{})
}

// memoryHistory is the history of a store without a file.
type memoryHistory struct {
	entries map[uint64]spec.HistoryEntry
	index   historyIndex
	gaps    historyGaps
}

// record appends an entry that has objects, and evicts what exceeds the bound.
func (m *memoryHistory) record(e spec.HistoryEntry) {
	if len(e.Objects) == 0 {
		return
	}
	if m.entries == nil {
		m.entries = map[uint64]spec.HistoryEntry{}
	}
	sequence := m.index.last + 1
	m.entries[sequence] = e
	m.index.add(sequence, 1, e)

	evicted := m.index.evict(maxHistoryInMemory)
	m.gaps.add(evicted)
	for _, old := range evicted {
		delete(m.entries, old.sequence)
	}
}

// read calls f for each entry, newest first, until it returns false.
func (m *memoryHistory) read(f func(spec.HistoryEntry) bool) {
	for _, sequence := range slices.Backward(slices.Sorted(maps.Keys(m.entries))) {
		if !f(m.entries[sequence]) {
			return
		}
	}
}
