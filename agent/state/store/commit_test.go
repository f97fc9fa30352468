package store

import (
	"path/filepath"
	"strconv"
	"sync"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func server(n int) spec.Change {
	return spec.Change{Kind: spec.KindRealServer, Key: "web/192.0.2.1:" + strconv.Itoa(n+1), Value: spec.RealServer{Weight: n}}
}

// blocked stalls disk writes until the returned function is called.
func blocked(t *testing.T, s *Store) (release func()) {
	t.Helper()
	tx, err := s.db.Begin(true)
	if err != nil {
		t.Fatal(err)
	}
	return func() {
		if err := tx.Rollback(); err != nil {
			t.Error(err)
		}
	}
}

// awaitQueued waits until one update is being written and the given number are queued behind it.
func (s *Store) awaitQueued(behind int) {
	for there := false; !there; {
		s.mu.Lock()
		waiting := 0
		if s.next != nil {
			waiting = len(s.next.updates)
		}
		there = waiting == behind && s.pending.Revision == s.desired.Revision+1+uint64(behind)
		s.mu.Unlock()
	}
}

func TestUpdate_ConcurrentWritersShareACommit(t *testing.T) {
	t.Parallel()
	const writers = 100
	path := filepath.Join(t.TempDir(), "state.db")
	s := open(t, path)
	var notified []uint64
	s.OnRecorded(func(d spec.Desired, _ []spec.Change, _ spec.HistoryEntry) { notified = append(notified, d.Revision) })
	release := blocked(t, s)
	var all sync.WaitGroup
	write := func(n int) {
		all.Go(func() {
			if d, err := s.Update(give(server(n))); err != nil || d.RealServers == nil {
				t.Error(err)
			}
		})
	}
	write(0)
	s.awaitQueued(0)
	for n := range writers {
		write(n + 1)
	}
	s.awaitQueued(writers)
	if got := s.Desired().Revision; got != 0 {
		t.Errorf("revision %d is shown before it is on disk", got)
	}
	before := s.db.Stats()
	release()
	all.Wait()
	if got := s.Desired().Revision; got != writers+1 || len(notified) != writers+1 || notified[writers] != writers+1 {
		t.Errorf("revision %d, told %v", got, notified)
	}
	after := s.db.Stats()
	if got := after.TxStats.GetWrite() - before.TxStats.GetWrite(); got > 40 {
		t.Errorf("%d pages written for %d updates: they do not share commits", got, writers)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	if d := open(t, path).Desired(); d.Revision != writers+1 || len(d.RealServers["web"]) != writers+1 {
		t.Errorf("after the restart: revision %d, %d servers", d.Revision, len(d.RealServers["web"]))
	}
}

// An update that builds on a failed commit fails too. An update without changes still waits for the state that it saw.
func TestUpdate_FailsWithTheCommitThatItBuildsOn(t *testing.T) {
	t.Parallel()
	s := open(t, filepath.Join(t.TempDir(), "state.db"))
	s.db.MaxSize = 64 << 10
	var large []spec.Change
	for n := range 2000 {
		large = append(large, server(n))
	}
	release := blocked(t, s)
	errs := make(chan error, 3)
	update := func(changes ...spec.Change) {
		_, err := s.Update(give(changes...))
		errs <- err
	}
	go update(large...)
	s.awaitQueued(0)
	go update(server(2001))
	s.awaitQueued(1)
	decided := make(chan struct{})
	go func() {
		_, err := s.Update(func(spec.Desired) ([]spec.Change, error) { close(decided); return nil, nil })
		errs <- err
	}()
	<-decided
	release()
	for range 3 {
		if err := <-errs; err == nil {
			t.Error("stored")
		}
	}
	if d := s.Desired(); d.Revision != 0 || len(d.RealServers["web"]) != 0 {
		t.Errorf("revision %d with %d servers, want what was there", d.Revision, len(d.RealServers["web"]))
	}
	if d, err := s.Update(give(server(2))); err != nil || d.Revision != 1 || len(d.RealServers["web"]) != 1 {
		t.Errorf("afterwards: %v, revision %d with %d servers", err, d.Revision, len(d.RealServers["web"]))
	}
}
