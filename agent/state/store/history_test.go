package store

import (
	"bytes"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func historyStore(t *testing.T, path string) *Store {
	t.Helper()
	s, err := Open(path)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.Close() })
	return s
}

func putAs(t *testing.T, s *Store, caller string, changes ...spec.Change) {
	t.Helper()
	if _, err := s.UpdateAs(spec.Author{Caller: caller}, func(spec.Desired) ([]spec.Change, error) { return changes, nil }); err != nil {
		t.Fatal(err)
	}
}

func serviceFrom(t *testing.T, fields string) spec.Change {
	t.Helper()
	c, err := spec.DecodeChange(spec.KindVirtualServer, "web", []byte(`{"address":"192.0.2.100","forwarding_method":"dr",`+fields+`}`))
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func TestHistorySurvivesARestartAndHoldsNoSecret(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "state.db")
	s := historyStore(t, path)
	const fields = `"port":%d,"notify":{"chat":{"webhook":{"url":"https://chat.example/%[2]s","secret":"%[2]s"}}},` +
		`"health_check":{"http":{"path":"/up?key=%[2]s","headers":{"X-Key":"%[2]s"},"basic_auth":{"username":"u","password_wo":"%[2]s"}}}`
	putAs(t, s, "alice", serviceFrom(t, fmt.Sprintf(fields, 80, "hunter1")))
	putAs(t, s, "bob", serviceFrom(t, fmt.Sprintf(fields, 81, "hunter2")))
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	h, err := historyStore(t, path).History(spec.HistoryFilter{Limit: 10})
	if err != nil || len(h.Entries) != 2 || h.Entries[1].Caller != "bob" {
		t.Fatalf("history = %+v, %v", h, err)
	}
	text := fmt.Sprint(h.Entries[0].Objects[0].Fields, h.Entries[1].Objects[0].Fields)
	if strings.Contains(text, "hunter") || !strings.Contains(text, "port: 80 -> 81") || !strings.Contains(text, "password_wo: (hidden) -> (hidden)") {
		t.Errorf("history = %s", text)
	}
}

func TestHistoryDropsItsOldestEntries(t *testing.T) {
	t.Parallel()
	s := historyStore(t, filepath.Join(t.TempDir(), "state.db"))
	const rounds = 200
	for round := range rounds {
		var changes []spec.Change
		for i := range 60 {
			changes = append(changes, spec.Change{Kind: spec.KindRealServer, Key: fmt.Sprintf("web/10.0.0.%d:80", i+1),
				Value: spec.RealServer{Description: fmt.Sprintf("%0190d", round)}})
		}
		putAs(t, s, fmt.Sprint(round), changes...)
	}
	h, err := s.History(spec.HistoryFilter{Limit: rounds})
	data, _ := spec.Encode(h.Entries)
	if n := len(h.Entries); err != nil || n == rounds || len(data) > maxHistoryBytes+rounds || h.Entries[n-1].Caller != "199" || h.Entries[n-1].More == 0 {
		t.Errorf("%d entries of %d bytes, %v", n, len(data), err)
	}
}

func TestTruncatedBackupIsRejectedAndAWholeOneKeepsTheHistory(t *testing.T) {
	t.Parallel()
	path, file := filepath.Join(t.TempDir(), "state.db"), filepath.Join(t.TempDir(), "backup")
	s := historyStore(t, path)
	var backup bytes.Buffer
	if err := s.Backup(&backup); err != nil {
		t.Fatal(err)
	}
	putAs(t, s, "alice", serviceFrom(t, `"port":80`))
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	whole := backup.Len()
	for _, length := range []int{0, 1, 100, 4096, 8192, whole / 2, whole - 4096, whole - 1, whole} {
		if err := os.WriteFile(file, backup.Bytes()[:length], 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := Restore(path, file, math.MaxInt); strings.Contains(fmt.Sprint(err), "is truncated: it has") != (length < whole) {
			t.Errorf("%d of %d bytes: %v", length, whole, err)
		}
	}
	h, err := historyStore(t, path).History(spec.HistoryFilter{Limit: 10})
	if err != nil || len(h.Entries) != 2 || h.Entries[0].Caller != "alice" || h.Entries[1].Objects[0].Action != "restored" {
		t.Errorf("history after the restore = %+v, %v", h, err)
	}
}
