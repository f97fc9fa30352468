package store

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestSuspend_ContinueRestoresTheFile(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "state.db")
	s := open(t, path)
	want, err := s.Update(give(changes()...))
	if err != nil {
		t.Fatal(err)
	}
	ledger := LedgerOf[string](s, "things")
	if err := ledger.Record("a"); err != nil {
		t.Fatal(err)
	}
	if err := s.Suspend(); err != nil {
		t.Fatal(err)
	}
	if _, err := s.Update(give(spec.Change{Kind: spec.KindCheckScript, Key: "gateway"})); !errors.Is(err, ErrSuspended) {
		t.Errorf("a change of a state that is suspended: %v", err)
	}
	if err := ledger.Record("b"); !errors.Is(err, ErrSuspended) {
		t.Errorf("an entry in a ledger that is suspended: %v", err)
	}
	if diff := cmp.Diff(want, s.Desired(), compareAddresses); diff != "" {
		t.Errorf("what is wanted (-want +got):\n%s", diff)
	}

	other := open(t, path) // another process could
	if _, err := other.Update(give(spec.Change{Kind: spec.KindCheckScript, Key: "gateway"})); err != nil {
		t.Fatal(err)
	}
	if err := other.Close(); err != nil {
		t.Fatal(err)
	}
	if err := s.Continue(); err != nil {
		t.Fatal(err)
	}
	if err := ledger.Record("b"); err != nil {
		t.Fatal(err)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(want, open(t, path).Desired(), compareAddresses); diff != "" {
		t.Errorf("what the file says after it was taken back (-want +got):\n%s", diff)
	}
}

func TestSuspend_PostponesLedgersThatAreSet(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		end  func(*Store) error
		want string
	}{
		"a failed handover stores the latest entries": {(*Store).Continue, "latest"},
		"a completed handover leaves the file alone":  {(*Store).RemoveCopy, "before"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			path := filepath.Join(t.TempDir(), "state.db")
			s := open(t, path)
			ledger := LedgerOf[string](s, "observations")
			if err := errors.Join(ledger.Set("before"), s.Suspend()); err != nil {
				t.Fatal(err)
			}

			if err := errors.Join(ledger.Set("during"), ledger.Set("latest")); err != nil {
				t.Errorf("Set while suspended: %v", err)
			}
			if diff := cmp.Diff([]string{"observations"}, s.PostponedLedgers()); diff != "" {
				t.Errorf("postponed ledgers (-want +got):\n%s", diff)
			}

			if err := errors.Join(tt.end(s), s.Close()); err != nil {
				t.Fatal(err)
			}
			stored, err := LedgerOf[string](open(t, path), "observations").Entries()
			if diff := cmp.Diff([]string{tt.want}, stored); err != nil || diff != "" {
				t.Errorf("stored entries (%v, -want +got):\n%s", err, diff)
			}
		})
	}
}

func TestRemoveCopy_LeavesNoFileBehind(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	path := filepath.Join(dir, "state.db")
	s := open(t, path)
	want, err := s.Update(give(changes()...))
	if err != nil {
		t.Fatal(err)
	}
	if err := s.Suspend(); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(want, open(t, path).Desired(), compareAddresses); diff != "" {
		t.Errorf("what the next one finds (-want +got):\n%s", diff)
	}
	if err := s.RemoveCopy(); err != nil {
		t.Fatal(err)
	}
	if err := s.Close(); err != nil {
		t.Error(err)
	}
	files, err := os.ReadDir(dir)
	if err != nil || len(files) != 1 {
		t.Errorf("%v, %v", files, err)
	}
}
