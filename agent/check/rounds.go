package check

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/check/probe"
)

const (
	// After Set, firstBurst first rounds of new checks start. Another one follows whenever one of them finishes, and one
	// more every firstStep, however many servers do not respond. The director thus learns the servers' health quickly
	// without overloading itself, which would make healthy servers time out and join only after their second round. Later
	// rounds are spread over the interval.
	firstBurst = 32
	firstStep  = 2 * time.Millisecond
	// earlyStart is how much earlier than due any round may start, and batchStart how much earlier to fill a batch of
	// batchSize. A wakeup costs more than a TCP check. Both are limited to a sixteenth of the time between two rounds.
	earlyStart = 5 * time.Millisecond
	batchStart = 100 * time.Millisecond
	batchSize  = 16
	// roundsPerTurn is the number of rounds that start before the lock is released.
	roundsPerTurn = 64
	// stuckGrace is how long a round may take to end after its timeout, or after it was canceled.
	stuckGrace = time.Second
)

var errStuck = errors.New("the check is still running after its timeout")

// Run runs the checks until ctx is done, and returns nil after the last round has finished. Call it once.
func (c *Checker) Run(ctx context.Context) error {
	ctx, stop := context.WithCancel(ctx)
	var following sync.WaitGroup
	defer following.Wait()
	defer stop()
	following.Go(func() { c.followPresence(ctx) })
	defer context.AfterFunc(ctx, c.starter.Wake)()

	for polledAt := time.Now(); ctx.Err() == nil; {
		wait := c.startDueRounds(ctx, polledAt)
		polledAt = time.Now()
		if err := c.starter.Wait(wait); err != nil {
			return err
		}
	}

	c.stopRounds()
	return nil
}

// stopRounds cancels the current rounds and waits for them.
func (c *Checker) stopRounds() {
	c.mu.Lock()
	for _, s := range c.running {
		s.end(context.Canceled)
	}
	for _, s := range c.series {
		s.stopWatching()
		s.stopWatchingExits()
	}
	c.mu.Unlock()

	over := make(chan struct{})
	go func() {
		c.rounds.Wait()
		close(over)
	}()
	select {
	case <-over:
	case <-time.After(stuckGrace): // abandon a round that cannot be stopped
	}
}

// wake makes Run look for rounds that are due. The caller holds the lock.
func (c *Checker) wake() { c.starter.Wake() }

// maxSleep is how long Run sleeps without any checks.
const maxSleep = time.Hour

// startDueRounds starts the rounds that are due, and returns the time until the next one. All responses up to polledAt have
// been read. After a stall, many later ones may have arrived in time and still be unread.
func (c *Checker) startDueRounds(ctx context.Context, polledAt time.Time) time.Duration {
	c.mu.Lock()
	now := time.Now()

	// Cancel the rounds that have timed out.
	var changes healthChanges
	for s := c.running.next(); s != nil && !s.due.After(polledAt); s = c.running.next() {
		c.handleTimeout(s, now, &changes)
	}

	c.queueFirstRounds()
	for len(c.first) > 0 && !c.firstFrom().After(now) && c.belowLimit() {
		c.startFirstRound(ctx, now)
	}
	c.startBatch(ctx, now)

	c.nextWakeup = c.nextEvent(now)
	wait := c.nextWakeup.Sub(now)
	c.mu.Unlock()

	changes.notify(c)
	return wait
}

// startBatch starts the rounds of the waiting series that are due, or nearly so.
func (c *Checker) startBatch(ctx context.Context, now time.Time) {
	for started := range roundsPerTurn {
		s := c.waiting.next()
		if s == nil || !c.belowLimit() {
			return
		}

		// Once a round has started, others join it early to save their own wakeups.
		early := earlyStart
		if started > 0 && started < batchSize {
			early = batchStart
		}
		if s.due.Sub(now) > min(early, s.gap()/16) {
			return
		}

		c.waiting.remove(s)
		c.startRound(ctx, s, now)
	}
}

// nextEvent returns when the next round times out or can start.
func (c *Checker) nextEvent(now time.Time) time.Time {
	next := now.Add(maxSleep)
	if s := c.running.next(); s != nil && s.due.Before(next) {
		next = s.due
	}

	// At the limit no round can start until one finishes, which wakes Run.
	if !c.belowLimit() {
		return next
	}

	if s := c.waiting.next(); s != nil && s.due.Before(next) {
		next = s.due
	}
	if len(c.first) > 0 && c.firstFrom().Before(next) {
		next = c.firstFrom()
	}
	return next
}

func (c *Checker) belowLimit() bool { return c.inFlight() < c.limit }

// inFlight returns the number of current rounds, except for those that hang.
func (c *Checker) inFlight() int { return len(c.running) - c.stuck }

// queueFirstRounds merges new series into the queue of first rounds.
func (c *Checker) queueFirstRounds() {
	if len(c.unscheduled) == 0 {
		return
	}

	abandoned := func(s *series) bool { return len(s.targets) == 0 }
	c.first = interleave(slices.DeleteFunc(append(c.first, c.unscheduled...), abandoned))
	c.unscheduled = nil
}

// firstFrom returns when the next first round may start.
func (c *Checker) firstFrom() time.Time { return c.firstOver.Add(-(firstBurst - 1) * firstStep) }

// startFirstRound starts the next first round, unless its series has no targets left.
func (c *Checker) startFirstRound(ctx context.Context, now time.Time) {
	s := c.first[0]
	c.first = c.first[1:]
	if len(s.targets) == 0 {
		return
	}

	if c.firstOver.Before(now) {
		c.firstOver = now
	}
	c.firstOver = c.firstOver.Add(firstStep)

	s.due = now
	c.startRound(ctx, s, now)
}

// interleave orders scripts first, then real servers round-robin across virtual servers, so that every virtual server gets a
// healthy server early.
func interleave(all []*series) []*series {
	slices.SortFunc(all, func(a, b *series) int { return a.targets[0].id.compare(b.targets[0].id) })

	turns := make(map[*series]int, len(all))
	next := map[string]int{}
	for _, s := range all {
		if id := s.targets[0].id; !id.isScript() {
			next[id.server.VirtualServer]++
			turns[s] = next[id.server.VirtualServer]
		}
	}

	slices.SortStableFunc(all, func(a, b *series) int { return cmp.Compare(turns[a], turns[b]) })
	return all
}

// startRound starts a round of a series.
func (c *Checker) startRound(ctx context.Context, s *series, now time.Time) {
	s.stopWatching()
	s.changed = c.nextChange(s.round)
	c.startGuard(ctx, s)
	c.startRivalWatch(ctx, s)
	c.counts.begun(now.Sub(s.due), s.round.interval)
	s.lastDue = s.due

	// A round in a goroutine times out through its context, so Run only has to notice if it hangs.
	s.needsTimeout = c.startWithoutGoroutine(s, now)
	if s.needsTimeout {
		s.due = now.Add(s.round.timeout)
	} else {
		s.due = now.Add(s.round.timeout + stuckGrace)
		c.startGoroutine(ctx, s, now)
	}
	c.running.add(s)
}

// startWithoutGoroutine starts a round through the Starter. It returns false if the Starter does not support the check.
func (c *Checker) startWithoutGoroutine(s *series, now time.Time) (started bool) {
	if s.round.server == nil {
		return false
	}

	c.rounds.Add(1)
	s.end, started = c.starter.Start(s.serverCheck(), func(at time.Time, err error) {
		defer c.rounds.Done()
		c.finishRound(s, newResult(at, at.Sub(now), err), errors.Is(err, context.Canceled))
	})
	if !started {
		c.rounds.Done()
	}
	return started
}

// startGoroutine runs a round in a goroutine, with its timeout.
func (c *Checker) startGoroutine(ctx context.Context, s *series, now time.Time) {
	if s.cluster == nil && s.round.followsPatroni() {
		s.cluster = probe.NewClusterReader(ctx, &c.rounds)
	}

	ctx, cancel := probe.WithTimeout(ctx, s.round.timeout)
	s.end = func(error) { cancel() }

	// The goroutine runs without the lock, so it gets copies of what it needs from the series.
	run := s.plan
	before, fullSince := s.last.Running, s.last.fullSince

	isScript := run.round.server == nil
	input := probe.Input{IsScript: isScript, Replication: s.nextReplicationQuery(), Cluster: s.cluster, LateErrors: &s.lateErrors}
	if isScript {
		input.HasRole, input.HasOneDatabase = s.hasRole(), s.round.hasOneDatabase()
	}
	notes := probe.NewNotes(input, s.last.Findings)
	s.notes = notes

	c.rounds.Go(func() {
		defer cancel()
		found := run.probe(ctx, c.prober, notes, before)
		at := time.Now()
		r := result{at: at, took: at.Sub(now), Result: found}

		if input.Replication != nil {
			c.finishReplicationQuery(s, input.Replication, r)
		}

		if r.full() {
			r.fullSince = cmp.Or(fullSince, at)
		}
		if isScript && r.provesFull() {
			c.localFull(r.Inconclusive.FullPort)
		}
		if isScript && r.hidesRole() {
			r.rivals = c.readRivals(ctx, s)
		}

		c.finishRound(s, r, errors.Is(ctx.Err(), context.Canceled))
	})
}

// handleTimeout cancels a round that has timed out. If it has been canceled already and still hangs, it counts as a failure
// in every interval, and no longer toward the limit. For example, the kernel cannot kill a script that waits for a broken
// disk.
func (c *Checker) handleTimeout(s *series, now time.Time, changes *healthChanges) {
	if s.needsTimeout {
		s.needsTimeout = false
		c.running.put(s, now.Add(stuckGrace))
		s.end(probe.TimeoutError{After: s.round.timeout})
		return
	}

	if !s.stuck {
		s.stuck = true
		c.stuck++
		c.counts.stuck++
	}
	if len(s.targets) > 0 {
		c.recordResult(s, result{at: now, took: now.Sub(s.lastDue), Result: probe.Result{Err: errStuck, Findings: probe.Findings{Leader: s.last.Leader}}}, changes)
	}
	c.running.put(s, now.Add(s.gap()))
}

// finishRound records the result of a round, unless the round was canceled, and schedules the next one.
func (c *Checker) finishRound(s *series, r result, canceled bool) {
	c.mu.Lock()
	c.running.remove(s)
	s.end, s.notes = nil, nil

	// handleTimeout has already counted a stuck round as a failure.
	counted := s.stuck && r.Err != nil
	if s.stuck {
		s.stuck = false
		c.stuck--
	}

	// A first round makes room for the next one.
	isFirstRound := s.last.at.IsZero()
	if isFirstRound {
		c.firstOver = c.firstOver.Add(-firstStep)
	}

	var changes healthChanges
	if len(s.targets) > 0 && !canceled {
		if !counted {
			c.recordResult(s, s.isolation.applyTo(r), &changes)
		}
		c.choosePhase(s, isFirstRound)
		c.scheduleNext(s, r.at)
		c.decideAtDeadline(s)
		c.watch(s, r.Running)
	} else {
		s.stopWatchingExits() // there is no next round to advance
	}

	// Run sleeps until nextWakeup, and does not know of a free slot or an earlier round.
	wasAtLimit := c.inFlight() == c.limit-1
	dueBeforeWakeup := c.waiting.next() == s && s.due.Before(c.nextWakeup)
	firstRoundsWait := len(c.first) > 0 && c.nextWakeup.After(r.at)
	if wasAtLimit || dueBeforeWakeup || firstRoundsWait {
		c.nextWakeup = r.at
		c.wake()
	}
	c.mu.Unlock()

	changes.notify(c)
}

// scheduleNext schedules the round after one that has ended now.
func (c *Checker) scheduleNext(s *series, now time.Time) {
	interval := s.round.interval
	mayOutlastInterval := s.round.retryInterval > 0 && s.round.timeout >= interval

	switch {
	case s.retries():
		s.due = now.Add(s.round.retryInterval)
	case mayOutlastInterval && now.Sub(s.lastDue) >= interval:
		// The round was allowed to take this long, so none counts as skipped.
		s.due = now.Add(interval)
	default:
		gap := interval - s.shift(now)
		c.counts.skipped += uint64(s.schedule(now, gap))
	}

	c.waiting.add(s)
}

// advance makes the next round of a waiting series start within a delay.
func (c *Checker) advance(s *series, delay time.Duration) {
	if due := time.Now().Add(delay); due.Before(s.due) {
		c.waiting.put(s, due)
		c.wake()
	}
}
