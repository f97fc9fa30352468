package store

import (
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestReserveEventRevisions_NeverRepeatsARevision(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "state.db")
	var got []uint64
	// Each case is a number of published events, and whether the process stops gracefully.
	for _, process := range []struct {
		events uint64
		killed bool
	}{{events: 3}, {events: 0}, {events: 5, killed: true}, {events: 1}, {}} {
		s, err := Open(path)
		if err != nil {
			t.Fatal(err)
		}
		first, err := s.ReserveEventRevisions()
		if err != nil {
			t.Fatal(err)
		}
		got = append(got, first)
		if !process.killed {
			if err := s.SaveEventRevision(first + process.events); err != nil {
				t.Fatal(err)
			}
		}
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
	}
	if diff := cmp.Diff([]uint64{0, 3, 3, 3 + reservedRevisions, 4 + reservedRevisions}, got); diff != "" {
		t.Errorf("first revisions (-want +got):\n%s", diff)
	}
}

func TestReserveEventRevisions_InMemoryBeginsAtZero(t *testing.T) {
	t.Parallel()
	s := InMemory()
	if err := s.SaveEventRevision(7); err != nil {
		t.Fatal(err)
	}
	if first, err := s.ReserveEventRevisions(); first != 0 || err != nil {
		t.Errorf("%d, %v, want 0", first, err)
	}
}
