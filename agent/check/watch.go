package check

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/check/probe"
)

// changeDelay is the time from a change to the round that it starts. It bounds the rate of rounds while a file is
// rewritten in a loop.
const changeDelay = 10 * time.Millisecond

// nextChange returns a channel that is closed at the next change of a round's file, unit or Patroni leader, or nil.
func (c *Checker) nextChange(r round) <-chan struct{} {
	if r.followsPatroni() {
		return c.nextLeaderReview()
	}

	switch file, unit := r.watched(); {
	case unit != "" && c.units != nil:
		return c.units.NextChange(unit)
	case file != "" && c.files != nil:
		return c.files.NextChange(file)
	}
	return nil
}

// watch starts the next round of a waiting series early if its tracked file or unit changes, or if one of the processes
// that the last round found exits.
func (c *Checker) watch(s *series, found *probe.RunningProcesses) {
	hasProcesses := found != nil && found.HasAny()
	if !hasProcesses || !s.exits.covers(found) {
		s.stopWatchingExits()
	}

	switch changed := s.changed; {
	case s.round.followsPatroni():
		c.watchPatroni(s)
	case hasProcesses:
		c.watchExits(s, found)
	case changed != nil:
		c.advanceAfter(s, changeDelay, func(ctx context.Context) bool { return awaitClose(ctx, changed) })
	}
}

// exitWatch waits for the exit of any of some processes. It lasts as long as the rounds find the same ones, because opening
// it costs more than a round.
type exitWatch struct {
	processes *probe.RunningProcesses
	cancel    context.CancelFunc
	// incomplete is set if one of the processes could not be watched. The next round then tries again.
	incomplete atomic.Bool
}

// covers reports whether w, which may be nil, watches exactly the processes that a round has found.
func (w *exitWatch) covers(found *probe.RunningProcesses) bool {
	return w != nil && !w.incomplete.Load() && w.processes.Equal(*found)
}

// watchExits starts a watch, unless the series still has one.
func (c *Checker) watchExits(s *series, found *probe.RunningProcesses) {
	if s.exits != nil {
		return
	}

	ctx, cancel := context.WithCancel(context.Background())
	w := &exitWatch{processes: found, cancel: cancel}
	s.exits = w

	c.rounds.Go(func() {
		if !found.Wait(ctx, func() { w.incomplete.Store(true) }) {
			return
		}

		c.mu.Lock()
		defer c.mu.Unlock()
		if ctx.Err() != nil {
			return
		}

		// A current round may have missed the exit. It then starts another watch, which finds the process gone.
		s.stopWatchingExits()
		if s.end == nil {
			c.advance(s, 0)
		}
	})
}

func (s *series) stopWatchingExits() {
	if s.exits != nil {
		s.exits.cancel()
		s.exits = nil
	}
}

// awaitClose reports whether a channel was closed before the context was done.
func awaitClose(ctx context.Context, changed <-chan struct{}) bool {
	select {
	case <-changed:
		return true
	case <-ctx.Done():
		return false
	}
}

// advanceAfter advances the next round of a series once wait returns true.
func (c *Checker) advanceAfter(s *series, delay time.Duration, wait func(context.Context) bool) {
	ctx, cancel := context.WithCancel(context.Background())
	s.cancelWatch = cancel

	c.rounds.Go(func() {
		if !wait(ctx) {
			return
		}

		c.mu.Lock()
		defer c.mu.Unlock()
		if ctx.Err() == nil { // otherwise that round has started, or there will be none
			c.advance(s, delay)
		}
	})
}

// stopWatching cancels the wait for a change, if there is one.
func (s *series) stopWatching() {
	if s.cancelWatch != nil {
		s.cancelWatch()
		s.cancelWatch = nil
	}
}
