// Package newfile writes files that hold secrets and must survive a power failure. It does not interpret their content.
package newfile

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
)

// Create creates a file that only its owner can read, and syncs the file and its directory. It returns fs.ErrExist if the
// file exists. After any other error, no file is left.
func Create(path string, data []byte) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}

	_, err = f.Write(data)
	err = errors.Join(err, f.Sync(), f.Close())
	if err == nil {
		err = SyncDir(filepath.Dir(path))
	}
	if err != nil {
		return errors.Join(err, os.Remove(path))
	}
	return nil
}

// Replace replaces the content of a file, and keeps its owner and mode. Readers find either the old content or the new
// one.
func Replace(path string, data []byte) (err error) {
	before, err := os.Stat(path)
	if err != nil {
		return err
	}
	owner := before.Sys().(*syscall.Stat_t)

	// An interrupted call may have left the temporary file behind.
	next := path + ".new"
	if err := os.Remove(next); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := Create(next, data); err != nil {
		return err
	}

	err = os.Chown(next, int(owner.Uid), int(owner.Gid))
	if err == nil {
		err = os.Chmod(next, before.Mode().Perm())
	}
	if err == nil {
		err = os.Rename(next, path)
	}
	if err != nil {
		return errors.Join(err, os.Remove(next))
	}
	return SyncDir(filepath.Dir(path))
}

// SyncDir syncs a directory, so that its entries survive a power failure.
func SyncDir(path string) error {
	dir, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(dir.Sync(), dir.Close())
}
