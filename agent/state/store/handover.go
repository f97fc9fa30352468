package store

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"github.com/lvs-director/terraform-provider-lvs/internal/files/newfile"
)

// ErrSuspended is returned for a change while another process may own the file. It matches EBUSY.
var ErrSuspended error = suspendedError{}

type suspendedError struct{}

// Error implements error.
func (suspendedError) Error() string { return "another agent is taking over the state: try again" }

// Is implements errors.Is.
func (suspendedError) Is(target error) bool { return target == syscall.EBUSY }

// copySuffix is appended to the file's name to name its copy.
const copySuffix = ".lent"

// Suspend closes the file, so that another process can open it. Desired keeps working, and every change but
// [Ledger.Set] fails with ErrSuspended. Suspend makes a copy of the file for Continue, since another version of the agent may
// write what this one cannot read. After an error nothing has changed.
func (s *Store) Suspend() error {
	if s.db == nil {
		return errInMemory
	}

	s.writing.Lock()
	defer s.writing.Unlock()
	s.ledgerMu.Lock()
	defer s.ledgerMu.Unlock()

	path := s.db.Path()
	err := errors.Join(s.syncLedgers(), s.db.Close())
	if err == nil {
		err = copyFile(path+copySuffix, path)
	}
	if errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) {
		err = &DiskFullError{Path: path + copySuffix, Err: err}
	}
	if err != nil {
		return errors.Join(fmt.Errorf("copy %s for the new agent: %w", path, err), s.reopen(path))
	}

	s.suspended = path
	return nil
}

// Continue resumes after Suspend, once no other process has the file open. It restores the file from the copy.
func (s *Store) Continue() error {
	s.writing.Lock()
	defer s.writing.Unlock()
	s.ledgerMu.Lock()
	defer s.ledgerMu.Unlock()

	if s.suspended == "" {
		return nil
	}

	err := os.Rename(s.suspended+copySuffix, s.suspended)
	if errors.Is(err, os.ErrNotExist) { // an earlier attempt already did this
		err = nil
	}
	if err == nil {
		err = errors.Join(newfile.SyncDir(filepath.Dir(s.suspended)), s.reopen(s.suspended))
	}
	if err != nil {
		return fmt.Errorf("take %s back: %w", s.suspended, err)
	}

	s.suspended = ""
	s.queuePostponedLedgers()
	return nil
}

// PostponedLedgers returns the names of the ledgers that have been set since Suspend. Another process does not see those
// entries.
func (s *Store) PostponedLedgers() []string {
	s.ledgerMu.Lock()
	defer s.ledgerMu.Unlock()
	return slices.Sorted(maps.Keys(s.postponed))
}

// RemoveCopy removes the copy when another process has taken over the file.
func (s *Store) RemoveCopy() error {
	if s.suspended == "" {
		return nil
	}
	return os.Remove(s.suspended + copySuffix)
}

// reopen opens the file that was closed.
func (s *Store) reopen(path string) error {
	db, err := openBolt(path)
	if err == nil {
		s.db = db
	}
	return err
}
