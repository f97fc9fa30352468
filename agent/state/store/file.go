package store

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime/debug"
	"syscall"
	"time"

	"go.etcd.io/bbolt"
	bolterrors "go.etcd.io/bbolt/errors"

	"github.com/lvs-director/terraform-provider-lvs/internal/files/newfile"
)

// lockTimeout bounds the wait for a file that another process holds.
const lockTimeout = 2 * time.Second

// openFile opens the bbolt file at path, and creates it if it has never existed.
func openFile(path string) (*bbolt.DB, error) {
	info, err := os.Stat(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		if aside := lastSetAside(path); aside != "" {
			return nil, &DamagedError{Path: path, Aside: aside, Reason: "it was moved aside and has not been replaced"}
		}
		if err := create(path); err != nil {
			return nil, err
		}
	case err != nil:
		return nil, explainOpenError(path, err)
	case info.Size() == 0: // bbolt would write a new file into it
		return nil, &DamagedError{Path: path, Reason: "it is empty"}
	}
	return openBolt(path)
}

// create makes an empty state file. The file appears at path when it is complete.
func create(path string) (err error) {
	temporary := path + ".new"
	if err := os.Remove(temporary); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return explainOpenError(path, err)
	}
	defer func() {
		if err != nil {
			_ = os.Remove(temporary) // keep the original error
		}
	}()

	db, err := openBolt(temporary)
	if err != nil {
		return err
	}
	err = initialize(db)
	err = errors.Join(err, db.Close())
	if err != nil {
		return explainOpenError(path, err)
	}

	if err := os.Rename(temporary, path); err != nil {
		return explainOpenError(path, err)
	}
	return newfile.SyncDir(filepath.Dir(path))
}

func openBolt(path string) (*bbolt.DB, error) {
	var db *bbolt.DB
	err := recoverFaults(func() (err error) {
		db, err = bbolt.Open(path, 0o600, &bbolt.Options{Timeout: lockTimeout, FreelistType: bbolt.FreelistMapType})
		return err
	})
	return db, explainOpenError(path, err)
}

// makePrivate restricts the file to its owner, because it contains secrets.
func (s *Store) makePrivate(path string) error {
	info, err := os.Stat(path)
	if err != nil {
		return explainOpenError(path, err)
	}
	mode := info.Mode().Perm()
	if mode&0o077 == 0 {
		return nil
	}

	if err := os.Chmod(path, 0o600); err != nil {
		return fmt.Errorf("open %s: other users can access it (mode %#o), and it holds secrets: chown it to the user that lvs-agent runs as, and chmod 600 it: %w", path, mode, err)
	}
	s.warnings = append(s.warnings, fmt.Sprintf("other users could access %s, which holds secrets: its mode was %#o and is now 0600: rotate any passwords and keys that they must not have", path, mode))
	return nil
}

// explainOpenError returns an error that explains why a file cannot be used, and what to do. An error that does not come from the
// system means that the file is damaged.
func explainOpenError(path string, err error) error {
	dir := filepath.Dir(path)
	_, system := errors.AsType[syscall.Errno](err)
	switch {
	case err == nil:
		return nil
	case errors.Is(err, bolterrors.ErrTimeout):
		return fmt.Errorf("open %s: another process has locked it: is an lvs-agent already running?", path)
	case errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("open %s: the directory %s does not exist: create it, or set state_dir", path, dir)
	case errors.Is(err, fs.ErrPermission):
		return fmt.Errorf("open %s: permission denied: %s and its contents must belong to the user that lvs-agent runs as", path, dir)
	case errors.Is(err, syscall.EROFS):
		return fmt.Errorf("open %s: %s is on a read-only file system: mount it read-write, or set state_dir", path, dir)
	case errors.Is(err, syscall.ENOSPC), errors.Is(err, syscall.EDQUOT):
		return &DiskFullError{Path: path, Err: err}
	case system:
		return fmt.Errorf("open %s: %w", path, err)
	}
	return &DamagedError{Path: path, Reason: err.Error()}
}

// recoverFaults calls f, which reads a memory-mapped file. It converts the fault that a truncated or corrupt file causes
// into an error. Anything that f opened then stays open.
func recoverFaults(f func() error) (err error) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		if recover() != nil {
			err = errors.New("it is corrupt or truncated")
		}
	}()
	return f()
}
