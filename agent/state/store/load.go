package store

import (
	"bytes"
	"cmp"
	"fmt"
	"os"
	"slices"

	"go.etcd.io/bbolt"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// load verifies the file, migrates it to this layout, and reads it.
func (s *Store) load(path string) error {
	if err := s.verify(path); err != nil {
		return err
	}
	if err := migrate(s.db, migrations()); err != nil {
		return fmt.Errorf("read %s: %w", path, err)
	}
	if err := s.db.View(s.read); err != nil {
		return fmt.Errorf("read %s: %w: it was written by another version of lvs-agent: run that version, or restore a backup with lvs-agent restore", path, err)
	}
	return nil
}

// verify checks the integrity of a file of any layout.
func (s *Store) verify(path string) error {
	data, err := os.ReadFile(path)
	if err != nil {
		return explainOpenError(path, err)
	}

	tree := &pages{data: data, size: s.db.Info().PageSize, seen: map[uint64]bool{}}
	verifyTree := func(tx *bbolt.Tx) error { return verify(tx, tree) }
	if err := recoverFaults(func() error { return s.db.View(verifyTree) }); err != nil {
		return explainOpenError(path, err)
	}

	if len(tree.metaPages()) < 2 {
		s.warnings = append(s.warnings, fmt.Sprintf("one of the two meta pages of %s is damaged, so the other one is used: the latest change may be missing: check terraform plan", path))
	}
	return nil
}

// verify checks the file's integrity. If only the older of the two meta pages is intact, a power cut may have interrupted
// the last write. That is not corruption.
func verify(tx *bbolt.Tx, tree *pages) error {
	metas := tree.metaPages()
	at := slices.IndexFunc(metas, func(m metaPage) bool { return m.transaction == uint64(tx.ID()) })
	if at < 0 {
		return fmt.Errorf("it has no meta page for transaction %d", tx.ID())
	}

	// The pages are checked before bbolt reads any entry, because a corrupt tree could make it loop forever.
	if err := tree.checkFreelist(metas[at]); err != nil {
		return err
	}
	if err := tree.walk(uint64(tx.Cursor().Bucket().Root())); err != nil {
		return err
	}

	got, err := sum(tx)
	if err != nil {
		return err
	}
	meta := tx.Bucket(bucketMeta)
	if meta == nil {
		return fmt.Errorf("it is a bbolt file of some other program")
	}
	if want := meta.Get(keyChecksum); want != nil && !bytes.Equal(want, got[:]) {
		// A newer layout may use a different checksum.
		if version, err := number(tx, keySchema); err == nil && version > SchemaVersion {
			return nil
		}
		return fmt.Errorf("its checksum does not match its contents")
	}

	var first error
	for err := range tx.Check() {
		first = cmp.Or(first, err)
	}
	return first
}

// read fills the state and the ledgers.
func (s *Store) read(tx *bbolt.Tx) error {
	var err error
	s.desired.Revision, err = number(tx, keyRevision)
	if err != nil {
		return err
	}
	for _, kind := range spec.StoredKinds() {
		if err := s.readKind(tx, kind); err != nil {
			return err
		}
	}

	err = tx.ForEach(func(name []byte, _ *bbolt.Bucket) error {
		if !slices.ContainsFunc(buckets(), func(k []byte) bool { return bytes.Equal(k, name) }) {
			return fmt.Errorf("it holds %q", name)
		}
		return nil
	})
	if err != nil {
		return err
	}

	s.ledgers = entries(tx, bucketLedger)
	return nil
}

func (s *Store) readKind(tx *bbolt.Tx, kind spec.Kind) error {
	bucket := tx.Bucket([]byte(kind))
	changes := make([]spec.Change, 0, bucket.Stats().KeyN)
	var previous []byte
	err := bucket.ForEach(func(key, data []byte) error {
		// The servers of a service usually differ only in their keys. Stored values are never modified, so they can be shared.
		if len(changes) > 0 && bytes.Equal(data, previous) {
			changes = append(changes, spec.Change{Kind: kind, Key: string(key), Value: changes[len(changes)-1].Value})
			return nil
		}

		change, err := spec.DecodeChange(kind, string(key), data)
		if err != nil {
			return fmt.Errorf("%s %q: %w", kind, key, err)
		}
		changes = append(changes, change)
		previous = data
		return nil
	})
	if err != nil {
		return err
	}

	s.desired, err = s.desired.With(changes...)
	return err
}
