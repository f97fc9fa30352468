package store

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

func TestDeprecatedNames(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "state.db")
	full := &FullError{Path: path, Err: syscall.ENOSPC}
	if err := Unusable(full).Degraded(); !errors.Is(err, full) {
		t.Errorf("Unusable is degraded by %v, want %v", err, full)
	}
	if _, err := BeginAnew(path); err != nil {
		t.Fatal(err)
	}
	s, err := Open(path)
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(s.EndEvents(7), s.Lend()); err != nil {
		t.Fatal(err)
	}
	if err := s.EndEvents(8); !errors.Is(err, ErrLent) {
		t.Errorf("write after Lend: %v, want ErrLent", err)
	}
	if err := s.TakeBack(); err != nil {
		t.Fatal(err)
	}
	if revision, err := s.BeginEvents(); revision != 7 || err != nil {
		t.Errorf("BeginEvents returned %d, %v, want 7", revision, err)
	}
	if err := errors.Join(s.Lend(), s.GiveAway(), s.Close()); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(path + copySuffix); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("the copy remains after GiveAway: %v", err)
	}
}
