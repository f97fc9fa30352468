package store

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"go.etcd.io/bbolt"

	"github.com/lvs-director/terraform-provider-lvs/internal/files/newfile"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// skippedRevisions is how many revisions of events are skipped when a file is replaced: those since the backup was made
// are used already.
const skippedRevisions = 1 << 40

// errInMemory is returned for a backup of an in-memory store.
var errInMemory = errors.New("there is no state to back up")

// Backup writes a consistent copy of the file for Restore. The copy contains secrets.
func (s *Store) Backup(w io.Writer) error {
	if s.degraded != nil {
		return s.degraded
	}
	if s.db == nil {
		return errInMemory
	}

	err := s.db.View(func(tx *bbolt.Tx) error {
		_, err := tx.WriteTo(w)
		return err
	})
	if err != nil {
		return fmt.Errorf("back up %s: %w", s.db.Path(), err)
	}
	return nil
}

// Restore replaces the file at path by a backup. It returns the name under which the old file is kept. The ledgers, the
// history and the pending notifications of hooks are copied from the old file, if that can be read: they are newer than the backup.
// Restore fails while an agent holds the file. It rejects a backup of more than maxObjects objects before it decodes any.
func Restore(path, backup string, maxObjects int) (before string, err error) {
	return replaceFile(path, func(fresh string) error {
		if err := copyFile(fresh, backup); err != nil {
			return fmt.Errorf("read the backup %s: %w", backup, err)
		}
		if err := checkLength(fresh); err != nil {
			return fmt.Errorf("nothing was restored: %s is truncated: %w: copy it again, or use another backup", backup, err)
		}

		objects, err := countObjects(fresh)
		if damaged, ok := errors.AsType[*DamagedError](err); ok {
			return fmt.Errorf("the file is not a valid backup: %s", damaged.Reason)
		}
		if err == nil && objects > maxObjects {
			return fmt.Errorf("nothing was restored: %s has %d objects, more than %d: raise limits.objects in agent.hcl",
				backup, objects, maxObjects)
		}
		return err
	})
}

// countObjects returns spec.Desired.Objects for a state file, without decoding it.
func countObjects(path string) (objects int, err error) {
	s := InMemory()
	s.db, err = openFile(path)
	if err != nil {
		return 0, err
	}
	if err := s.verify(path); err != nil {
		return 0, errors.Join(err, s.Close())
	}

	err = s.db.View(func(tx *bbolt.Tx) error {
		return tx.ForEach(func(kind []byte, bucket *bbolt.Bucket) error {
			if _, counts := s.desired.Has(spec.Kind(kind), ""); counts {
				objects += bucket.Stats().KeyN
			}
			return nil
		})
	})
	return objects, errors.Join(err, s.Close())
}

// RestoreEmpty is Restore with an empty state.
func RestoreEmpty(path string) (before string, err error) {
	return replaceFile(path, create)
}

// replaceFile replaces the file at path by the one that fill makes. There is a file at path at every moment: after a
// crash the next agent would otherwise start with an empty state.
func replaceFile(path string, fill func(fresh string) error) (before string, err error) {
	old, err := readCarriedOver(path)
	if damaged, ok := errors.AsType[*DamagedError](err); ok {
		err = damaged.SetAside()
		before = damaged.Aside
	}
	if err != nil {
		return "", err
	}

	fresh := path + ".restored"
	defer func() { _ = os.Remove(fresh) }() // by then it is renamed or no longer needed
	if err := fill(fresh); err != nil {
		return "", err
	}
	if err := old.writeTo(fresh); err != nil {
		return "", err
	}
	if err := chownToAgent(fresh); err != nil {
		return "", fmt.Errorf("change the owner of the restored state to the agent's user: %w", err)
	}

	if _, err := os.Lstat(path); err == nil {
		before = unusedName(path + ".replaced-" + time.Now().UTC().Format("20060102T150405Z"))
		if err := os.Link(path, before); err != nil {
			return "", fmt.Errorf("keep the previous state: %w", err)
		}
	}

	if err := os.Rename(fresh, path); err != nil {
		return before, fmt.Errorf("install the restored state: %w", err)
	}
	return before, newfile.SyncDir(filepath.Dir(path))
}

// chownToAgent gives a file that root created to the owner of its directory, because the agent may run as another user.
func chownToAgent(path string) error {
	if os.Geteuid() != 0 {
		return nil
	}

	dir, err := os.Stat(filepath.Dir(path))
	if err != nil {
		return err
	}
	owner := dir.Sys().(*syscall.Stat_t)
	return os.Chown(path, int(owner.Uid), int(owner.Gid))
}

// carriedOver is what is copied from a file that is replaced.
type carriedOver struct {
	ledgers       map[string][]byte
	notifications map[string][]byte // as they are on disk
	history       map[string][]byte
	events        uint64
}

// readCarriedOver reads what to carry over from the file at path, which may have a newer layout or not exist.
func readCarriedOver(path string) (k carriedOver, err error) {
	if _, err := os.Lstat(path); errors.Is(err, os.ErrNotExist) && lastSetAside(path) == "" {
		return carriedOver{}, nil
	}

	s := InMemory()
	s.db, err = openFile(path)
	if err != nil {
		return carriedOver{}, err
	}
	if err := s.verify(path); err != nil {
		return carriedOver{}, errors.Join(err, s.Close())
	}

	err = s.db.View(func(tx *bbolt.Tx) error {
		k.ledgers = entries(tx, bucketLedger)
		k.notifications = entries(tx, bucketNotifications)
		k.history = entries(tx, bucketHistory)
		k.events, err = number(tx, keyEvents)
		return err
	})
	return k, errors.Join(err, s.Close())
}

// entries returns a copy of what a bucket has. An older file may not have the bucket.
func entries(tx *bbolt.Tx, bucket []byte) map[string][]byte {
	all := map[string][]byte{}
	if b := tx.Bucket(bucket); b != nil {
		_ = b.ForEach(func(key, data []byte) error { // it only fails if the function does
			all[string(key)] = bytes.Clone(data)
			return nil
		})
	}
	return all
}

// writeTo adds the carried-over data to a copy of the backup. It deletes the backup's own notifications, because hooks
// have received them since.
func (k carriedOver) writeTo(fresh string) error {
	s, err := Open(fresh)
	if damaged, ok := errors.AsType[*DamagedError](err); ok {
		return fmt.Errorf("the file is not a valid backup: %s", damaged.Reason)
	}
	if err != nil {
		return err
	}

	err = s.change(func(w *writer) error {
		events, err := number(w.tx, keyEvents)
		if err != nil {
			return err
		}
		if err := w.putAll(bucketLedger, k.ledgers); err != nil {
			return err
		}
		if err := w.replaceAll(bucketNotifications, k.notifications); err != nil {
			return err
		}
		if err := w.recordRestore(k.history); err != nil {
			return err
		}

		return w.putNumber(keyEvents, max(events, k.events)+skippedRevisions)
	})
	return errors.Join(err, s.Close())
}

// copyFile copies a file. It replaces a file that an interrupted process left behind.
func copyFile(to, from string) error {
	data, err := os.ReadFile(from)
	if err != nil {
		return err
	}
	if err := os.Remove(to); err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	return newfile.Create(to, data)
}
