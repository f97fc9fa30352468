package store

import (
	"fmt"
	"slices"

	"go.etcd.io/bbolt"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// SchemaVersion is the newest layout of the file that this code reads and writes.
//
//	1  a bucket for each kind of object, ledgers, meta
//	2  a checksum over all entries, in meta
//	3  fields and kinds of objects that agents of layout 2 refuse
//	4  plan notes replace the transfers and claims in ownerships; stages, missed changes, history, new fields
//	5  new fields in plan notes and health checks
//	6  the history keeps each caller's changes, and records what it has discarded
//	7  headers_wo, url_wo, recommended and a disabled fail_open
//
// An agent rejects an object with a member that it does not know, and its package cannot be installed over a newer layout. So a
// new stored member needs a new layout: see "Recipes" in CONTRIBUTING.md.
const SchemaVersion = 7

// Buckets and keys of the file, in addition to a bucket for each kind of object.
var (
	bucketMeta   = []byte("meta")
	bucketLedger = []byte("ledger")
	keySchema    = []byte("schema_version")
	keyRevision  = []byte("revision")
	keyChecksum  = []byte("checksum")
)

// migration changes a file from one layout to the next.
type migration func(*writer) error

// migrations returns all migrations; the first is from layout 1 to 2. A layout that has been released is never edited.
func migrations() []migration {
	return []migration{
		addChecksum,
		func(*writer) error { return nil },
		extractPlanNotes,
		func(*writer) error { return nil },
		func(*writer) error { return nil },
		func(*writer) error { return nil },
	}
}

// layoutAfter returns the layout that the migrations lead to.
func layoutAfter(all []migration) uint64 { return uint64(len(all)) + 1 }

func addChecksum(w *writer) (err error) {
	w.sum, err = sum(w.tx)
	return err
}

// extractPlanNotes turns transfers and claims into notes, so that imports keep working.
func extractPlanNotes(w *writer) error {
	if err := makeBuckets(w.tx); err != nil {
		return err
	}

	var changes []spec.Change
	err := w.tx.Bucket([]byte(spec.KindOwnership)).ForEach(func(key, data []byte) error {
		var stored spec.OwnershipReport
		if err := spec.Decode(data, &stored); err != nil {
			return fmt.Errorf("ownership %q: %w", key, err)
		}
		changes = append(changes, spec.Change{Kind: spec.KindOwnership, Key: string(key), Value: stored.Ownership})
		for _, n := range stored.Notes() {
			changes = append(changes, n.Put(string(key)))
		}
		return nil
	})
	if err != nil {
		return err
	}

	for _, c := range changes {
		if err := w.change(c); err != nil {
			return err
		}
	}
	return nil
}

// migrate runs the migrations that a file needs, all in one transaction, and adds buckets for new kinds of object. A file of
// a newer layout is rejected.
func migrate(db *bbolt.DB, all []migration) error {
	newest := layoutAfter(all)

	// A current file needs no write, so the agent can start on a full disk.
	if upToDate(db, newest) {
		return nil
	}

	return inTransaction(db, func(w *writer) error {
		version, err := number(w.tx, keySchema)
		switch {
		case err != nil:
			return err
		case version > SchemaVersion:
			return fmt.Errorf("it was written by a newer agent (layout %d, this one supports %d): run that agent, or restore a backup from this version with lvs-agent restore", version, SchemaVersion)
		case version == 0:
			return fmt.Errorf("it has no layout")
		}

		for ; version < newest; version++ {
			if err := all[version-1](w); err != nil {
				return fmt.Errorf("migrate it from layout %d to %d: %w", version, version+1, err)
			}
			if err := w.putNumber(keySchema, version+1); err != nil {
				return err
			}
		}
		return makeBuckets(w.tx)
	})
}

// initialize writes the layout of a new file.
func initialize(db *bbolt.DB) error {
	if err := db.Update(makeBuckets); err != nil {
		return err
	}
	return inTransaction(db, func(w *writer) error {
		return w.putNumber(keySchema, layoutAfter(migrations()))
	})
}

// upToDate reports whether a file has that layout or a later one that this code supports, and a bucket for every kind of object.
func upToDate(db *bbolt.DB, newest uint64) (yes bool) {
	_ = db.View(func(tx *bbolt.Tx) error {
		version, err := number(tx, keySchema)
		isMissing := func(bucket []byte) bool { return tx.Bucket(bucket) == nil }
		needsNoMigration := newest <= version && version <= SchemaVersion
		yes = err == nil && needsNoMigration && !slices.ContainsFunc(buckets(), isMissing)
		return nil
	})
	return yes
}

func makeBuckets(tx *bbolt.Tx) error {
	for _, name := range buckets() {
		if _, err := tx.CreateBucketIfNotExists(name); err != nil {
			return err
		}
	}
	return nil
}

// buckets returns the names of all buckets in the current layout.
func buckets() [][]byte {
	all := [][]byte{bucketMeta, bucketLedger, bucketNotifications, bucketHistory}
	for _, kind := range spec.StoredKinds() {
		all = append(all, []byte(kind))
	}
	return all
}
