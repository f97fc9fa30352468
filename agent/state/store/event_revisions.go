package store

import "fmt"

// keyEvents is the key of the revision from which the next process numbers its events.
var keyEvents = []byte("event_revision")

// reservedRevisions is how many event revisions a process reserves in advance, so that events need no disk write. No process
// publishes that many.
const reservedRevisions = 1 << 32

// ReserveEventRevisions returns the revision of the last event of earlier processes, or a higher one if the last
// process was killed before it called SaveEventRevision. So no revision is used twice. After an error the revision is
// right, but the following ones are not reserved.
func (s *Store) ReserveEventRevisions() (revision uint64, err error) {
	if s.db == nil {
		return 0, nil
	}

	err = s.change(func(w *writer) error {
		revision, err = number(w.tx, keyEvents)
		if err != nil {
			return err
		}
		return w.putNumber(keyEvents, revision+reservedRevisions)
	})
	if err != nil {
		return revision, fmt.Errorf("reserve revisions for events: %w", err)
	}
	return revision, nil
}

// SaveEventRevision stores the revision of the last event of a process.
func (s *Store) SaveEventRevision(revision uint64) error {
	if s.db == nil {
		return nil
	}
	err := s.change(func(w *writer) error { return w.putNumber(keyEvents, revision) })
	if err != nil {
		return fmt.Errorf("store the revision of the last event: %w", err)
	}
	return nil
}
