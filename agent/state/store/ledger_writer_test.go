package store

import (
	"errors"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestLedgersWorkOnAStalledDiskAndCatchUp(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "state.db")
	s, err := Open(path)
	if err != nil {
		t.Fatal(err)
	}
	stall, err := s.db.Begin(true) // blocks every other write
	if err != nil {
		t.Fatal(err)
	}
	check := func(s *Store) {
		t.Helper()
		for name, want := range map[string][]int{"a": {2}, "b": {3}} {
			if got, err := LedgerOf[int](s, name).Entries(); err != nil || !slices.Equal(got, want) {
				t.Errorf("ledger %s has %v, %v; want %v", name, got, err, want)
			}
		}
	}
	done := make(chan error, 1)
	go func() {
		a, b := LedgerOf[int](s, "a"), LedgerOf[int](s, "b")
		done <- errors.Join(a.Record(1, 2), b.Record(3), a.Forget(1))
	}()
	select {
	case err = <-done:
	case <-time.After(20 * time.Second):
		t.Fatal("the ledgers wait for the disk")
	}
	check(s)
	if err := errors.Join(err, stall.Rollback(), s.Close()); err != nil {
		t.Fatal(err)
	}
	if s, err = Open(path); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = s.Close() }()
	check(s)
}

func TestStalledWriteIsReportedWhileItLasts(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s, err := Open(filepath.Join(t.TempDir(), "state.db"))
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = s.Close() }()
		var early, late error
		err = s.change(func(*writer) error {
			time.Sleep(stalledAfter - time.Second)
			early = s.Unwritable()
			time.Sleep(2 * time.Second)
			late = s.Unwritable()
			return nil
		})
		if after := s.Unwritable(); err != nil || early != nil || !errors.Is(late, errStalled) || after != nil {
			t.Errorf("write: %v; reported early: %v, late: %v, afterward: %v", err, early, late, after)
		}
	})
}
