package store

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/sys/unix"
)

// fill makes all further writes of a store fail.
func fill(t *testing.T, s *Store) {
	t.Helper()
	full, err := os.OpenFile("/dev/full", os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = full.Close() }()
	open, err := os.ReadDir("/proc/self/fd")
	if err != nil {
		t.Fatal(err)
	}
	for _, fd := range open {
		if path, err := os.Readlink("/proc/self/fd/" + fd.Name()); err != nil || path != s.db.Path() {
			continue
		}
		number, err := strconv.Atoi(fd.Name())
		if err == nil {
			err = unix.Dup3(int(full.Fd()), number, unix.O_CLOEXEC)
		}
		if err != nil {
			t.Fatal(err)
		}
		return
	}
	t.Fatalf("%s is not open", s.db.Path())
}

func TestFullDisk_ChangeFailsAndTheStateStays(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "state.db")
	s := open(t, path)
	if err := s.SaveEventRevision(7); err != nil {
		t.Fatal(err)
	}
	fill(t, s)
	if first, err := s.ReserveEventRevisions(); first != 7 || !errors.Is(err, syscall.ENOSPC) {
		t.Errorf("events begin at %d, %v, want 7 and %v", first, err, syscall.ENOSPC)
	}
	if d, err := s.Update(give(server(1))); len(d.RealServers) > 0 || !errors.Is(err, syscall.ENOSPC) {
		t.Errorf("%v, %v, want nothing and %v", d.RealServers, err, syscall.ENOSPC)
	}
	if err := s.Unwritable(); !errors.Is(err, syscall.ENOSPC) || !strings.Contains(err.Error(), path) {
		t.Errorf("the store says %v", err)
	}
}

func TestUnwritable_ReportsAFullDiskUntilSpaceIsFreed(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := InMemory()
		dir := filepath.Join(t.TempDir(), "full") // nothing can be written there: it does not exist
		s.space.recordWrite(filepath.Join(dir, "state.db"), errors.New("no service of that name"))
		if err := s.Unwritable(); err != nil {
			t.Errorf("after an error that is not the system's: %v", err)
		}
		s.space.recordWrite(filepath.Join(dir, "state.db"), &DiskFullError{Err: fmt.Errorf("write: %w", syscall.ENOSPC)})
		time.Sleep(time.Hour)
		if err := s.Unwritable(); !errors.Is(err, syscall.ENOSPC) {
			t.Errorf("error is %v, want %v", err, syscall.ENOSPC)
		}
		if err := os.Mkdir(dir, 0o700); err != nil {
			t.Fatal(err)
		}
		time.Sleep(probePause)
		if err := s.Unwritable(); err != nil {
			t.Errorf("with room again: %v", err)
		}
		if left, err := os.ReadDir(dir); len(left) > 0 || err != nil {
			t.Errorf("%v is left, %v", left, err)
		}
	})
}

func TestUnwritable_DoesNotWaitForAStalledProbe(t *testing.T) {
	t.Parallel()
	s, path := InMemory(), filepath.Join(t.TempDir(), "state.db")
	if err := unix.Mkfifo(path+probeSuffix, 0o600); err != nil { // a write blocks until there is a reader
		t.Fatal(err)
	}
	s.space.recordWrite(path, syscall.EIO)
	s.space.checkedAt = time.Time{}

	reported := make(chan error, 1)
	go func() { reported <- s.Unwritable() }()
	select {
	case err := <-reported:
		if !errors.Is(err, syscall.EIO) {
			t.Errorf("error is %v, want %v", err, syscall.EIO)
		}
	case <-time.After(20 * time.Second):
		t.Error("the report waits for the disk")
	}
	if _, err := os.ReadFile(path + probeSuffix); err != nil {
		t.Error(err)
	}
}
