package store

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// older makes a file of the first layout, which no release has written.
func older(t *testing.T, path string) spec.Desired {
	t.Helper()
	s := open(t, path)
	d, err := s.Update(give(changes()...))
	if err != nil {
		t.Fatal(err)
	}
	if err := s.change(func(w *writer) error { return w.putNumber(keySchema, 1) }); err != nil {
		t.Fatal(err)
	}
	tx, err := s.db.Begin(true)
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(tx.Bucket(bucketMeta).Delete(keyChecksum), tx.Commit(), s.Close()); err != nil {
		t.Fatal(err)
	}
	return d
}

func TestOpen_ReadsAFileOfTheFirstLayout(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "state.db")
	want := older(t, path)
	for range 2 { // the second pass verifies the checksum
		s := open(t, path)
		if diff := cmp.Diff(want, s.Desired(), compareAddresses); diff != "" {
			t.Errorf("read (-want +got):\n%s", diff)
		}
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
	}
}

// A package reads the layout while an agent has the file open.
func TestLayoutOf_ReadsAFileThatIsInUse(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "state.db")
	s := open(t, path)
	for _, want := range []uint64{SchemaVersion, SchemaVersion + 1} {
		if err := s.change(func(w *writer) error { return w.putNumber(keySchema, want) }); err != nil {
			t.Fatal(err)
		}
		if got, err := LayoutOf(path); err != nil || got != want {
			t.Errorf("layout %d, %v, want %d", got, err, want)
		}
	}
	if got, err := LayoutOf(path + ".missing"); err == nil {
		t.Errorf("a file that does not exist has layout %d", got)
	}
}

func TestMigrate_FailureChangesNothing(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "state.db")
	s := open(t, path)
	if err := LedgerOf[string](s, "services").Record("web"); err != nil {
		t.Fatal(err)
	}
	rejection := errors.New("no")
	spoil := func(w *writer) error { return w.put(bucketLedger, []byte("services"), []byte("[]")) }
	err := migrate(s.db, append(migrations(), spoil, func(*writer) error { return rejection }))
	if !errors.Is(err, rejection) {
		t.Fatalf("error %v", err)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	if got, err := LedgerOf[string](open(t, path), "services").Entries(); err != nil || !cmp.Equal(got, []string{"web"}) {
		t.Errorf("ledger %v, %v", got, err)
	}
}

func TestOpen_WritesNothing(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "state.db")
	if err := open(t, path).Close(); err != nil {
		t.Fatal(err)
	}
	s := open(t, path)
	stats := s.db.Stats()
	if got := stats.TxStats.GetWrite(); got != 0 {
		t.Errorf("%d writes: an agent could not start on a full disk", got)
	}
}

// The released file of layout 3 has no ownerships, so this test makes one.
func TestOpen_TurnsTransfersAndClaimsIntoPlanNotes(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "state.db")
	s := open(t, path)
	const transfers = `"transfers":[{"plan":"p1","at":"2026-01-01T00:00:00Z","ungroup":true}],`
	const layout3 = `{"owner":"a","taken_over":true,"formerly":"www",` + transfers + `"claims":[{"owner":"b","at":"2026-01-02T00:00:00Z"}]}`
	if err := errors.Join(s.change(func(w *writer) error {
		return errors.Join(w.putNumber(keySchema, 3), w.tx.DeleteBucket([]byte(spec.KindPlanNote)),
			w.put([]byte(spec.KindOwnership), []byte("virtual_server web"), []byte(layout3)))
	}), s.Close()); err != nil {
		t.Fatal(err)
	}
	for range 2 { // the second time verifies the checksum of the migrated file
		s := open(t, path)
		report, err := spec.Encode(s.Desired().OwnershipReports().Get(spec.KindVirtualServer, "web"))
		if want := strings.Replace(layout3, transfers, "", 1); err != nil || string(report) != want {
			t.Errorf("got %s, %v\nwant %s", report, err, want)
		}
		if s.Desired().PlanNotes.Of(spec.KindVirtualServer, "web", func(n spec.PlanNote) bool { return n.Plan == "p1" && n.Keeps && n.Ungroup }) == nil {
			t.Error("the saved plan lost its transfer")
		}
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
	}
}

// The package of the previous release cannot be installed over a newer layout.
func TestLayout_OfANewFileIsThatOfThePreviousRelease(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "state.db")
	if _, err := open(t, path).Update(give(changes()...)); err != nil {
		t.Fatal(err)
	}
	wantLayout(t, path, lastReleasedLayout)
}
