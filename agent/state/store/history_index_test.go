package store

import (
	"bytes"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// floodHistory writes more than a partition of the history holds.
func floodHistory(t *testing.T, s *Store, author spec.Author) {
	t.Helper()
	const size = 64 << 10
	entry := spec.HistoryEntry{Time: time.Now(), Author: author, Objects: []spec.ObjectEdit{{Action: strings.Repeat("x", size)}}}
	if s.db == nil {
		for range maxHistoryInMemory + 1 {
			s.history.record(entry)
		}
		return
	}

	updates := make([]update, maxHistoryBytes/size+1)
	for i := range updates {
		updates[i] = update{after: s.Desired(), entry: entry}
	}
	if err := s.write(updates); err != nil {
		t.Fatal(err)
	}
}

func queryHistory(t *testing.T, s *Store, f spec.HistoryFilter) spec.History {
	t.Helper()
	if f.Limit == 0 {
		f.Limit = 10 * maxHistoryInMemory
	}
	h, err := s.History(f)
	if err != nil {
		t.Fatal(err)
	}
	return h
}

func TestBusyCallerEvictsOnlyItsOwnHistoryAndLeavesAGap(t *testing.T) {
	t.Parallel()
	for name, s := range map[string]*Store{"file": historyStore(t, filepath.Join(t.TempDir(), "state.db")), "memory": InMemory()} {
		putAs(t, s, "alice", serviceFrom(t, `"port":80`))
		floodHistory(t, s, spec.Author{Caller: "ci"})
		kept := len(queryHistory(t, s, spec.HistoryFilter{Caller: "ci"}).Entries)
		s.historyIndex = historyIndex{} // as after a restart
		floodHistory(t, s, spec.DiscoveryAuthor())

		if h := queryHistory(t, s, spec.HistoryFilter{Caller: "alice"}); len(h.Entries) != 1 || !h.Complete {
			t.Errorf("%s: alice has %d entries and the gaps %v", name, len(h.Entries), h.Gaps)
		}
		if h := queryHistory(t, s, spec.HistoryFilter{Caller: "ci"}); len(h.Entries) != kept || h.Complete || len(h.Gaps) != 1 {
			t.Errorf("%s: ci has %d of %d entries after discovery, and the gaps %v", name, len(h.Entries), kept, h.Gaps)
		}
		if h := queryHistory(t, s, spec.HistoryFilter{Name: "mail"}); h.Complete || len(h.Gaps) != 2 {
			t.Errorf("%s: a query without a caller has the gaps %v", name, h.Gaps)
		}
		if h := queryHistory(t, s, spec.HistoryFilter{Since: time.Now().Add(time.Second)}); !h.Complete {
			t.Errorf("%s: the time after the last eviction has the gaps %v", name, h.Gaps)
		}
	}
}

func TestManyCallersKeepTheNewestEntriesAndEveryLossIsReported(t *testing.T) {
	t.Parallel()
	const callers = maxHistoryInMemory + 2*maxGaps
	s, began := InMemory(), time.Now()
	for i := range callers {
		s.history.record(spec.HistoryEntry{Time: began.Add(time.Duration(i) * time.Second), Author: spec.Author{Caller: fmt.Sprint(i)},
			Objects: make([]spec.ObjectEdit, 1)})
	}

	for i := 0; i < callers; i += 25 {
		h := queryHistory(t, s, spec.HistoryFilter{Caller: fmt.Sprint(i), Since: began.Add(time.Duration(i) * time.Second)})
		if isKept := i >= callers-maxHistoryInMemory; (len(h.Entries) == 1) != isKept || h.Complete != isKept {
			t.Errorf("caller %d has %d entries and the gaps %v", i, len(h.Entries), h.Gaps)
		}
	}
	if n := len(s.history.gaps.ByCaller); n > maxGaps {
		t.Errorf("%d gaps are tracked", n)
	}
}

func TestHistoryThatAnEarlierAgentTruncatedIsIncomplete(t *testing.T) {
	t.Parallel()
	s := historyStore(t, filepath.Join(t.TempDir(), "state.db"))
	putAs(t, s, "alice", serviceFrom(t, `"port":80`))
	putAs(t, s, "bob", serviceFrom(t, `"port":81`))
	if err := s.change(func(w *writer) error { return w.put(bucketHistory, historyKey(1), nil) }); err != nil {
		t.Fatal(err)
	}

	for _, when := range []string{"before", "after"} {
		if h := queryHistory(t, s, spec.HistoryFilter{Caller: "alice"}); h.Complete || len(h.Gaps) != 1 {
			t.Errorf("%s the next eviction: %+v", when, h)
		}
		floodHistory(t, s, spec.DiscoveryAuthor())
	}
}

func TestRestoreOnANewHostLeavesAGapThatLaterRestoresKeep(t *testing.T) {
	t.Parallel()
	path, file := filepath.Join(t.TempDir(), "state.db"), filepath.Join(t.TempDir(), "backup")
	var backup bytes.Buffer
	if err := historyStore(t, filepath.Join(t.TempDir(), "state.db")).Backup(&backup); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(file, backup.Bytes(), 0o600); err != nil {
		t.Fatal(err)
	}
	for range 2 {
		if _, err := Restore(path, file, math.MaxInt); err != nil {
			t.Fatal(err)
		}
	}

	if h := queryHistory(t, historyStore(t, path), spec.HistoryFilter{Caller: "alice"}); h.Complete || len(h.Gaps) != 1 {
		t.Errorf("history = %+v", h)
	}
}

func TestHistoryReportsWhatAQueryOmits(t *testing.T) {
	t.Parallel()
	s := InMemory()
	var servers []spec.Change
	for port := 1; port <= 500; port++ {
		servers = append(servers, spec.Change{Kind: spec.KindRealServer, Key: fmt.Sprintf("web/10.0.0.1:%d", port), Value: spec.RealServer{}})
	}
	putAs(t, s, "alice", serviceFrom(t, `"port":80`))
	putAs(t, s, "alice", servers...)

	for filter, complete := range map[spec.HistoryFilter]bool{
		{Limit: 2}:                            true,
		{Limit: 1}:                            false,
		{Name: "10.0.0.1:500"}:                false,
		{Name: "10.0.0.1:500", Caller: "bob"}: true,
		{Name: "mail"}:                        true,
	} {
		if h := queryHistory(t, s, filter); h.Complete != complete {
			t.Errorf("%+v: complete is %t, want %t", filter, h.Complete, complete)
		}
	}
}
