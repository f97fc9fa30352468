package check

import (
	"context"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/check/probe"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// This file notices a change of Patroni's leader between two rounds of a check script. The new leader's director learns of
// it from its own Patroni, and prompts the others.

const (
	// pollsPerInterval is how often a follower's Patroni is queried. Unlike a round, that starts no PostgreSQL process.
	pollsPerInterval = 10
	// minPatroniGap bounds the rate of polls, and that of prompted rounds, which any reader of the API can cause.
	minPatroniGap = 100 * time.Millisecond
)

// followsPatroni reports whether the round is that of a check script with Patroni.
func (r round) followsPatroni() bool {
	return r.script.PostgreSQL != nil && r.script.PostgreSQL.Patroni != nil
}

// ReviewLeaders has the check scripts that pass as a primary look for a promotion elsewhere.
func (c *Checker) ReviewLeaders() {
	c.mu.Lock()
	defer c.mu.Unlock()

	if c.leaderReview != nil {
		close(c.leaderReview)
		c.leaderReview = nil
	}
}

// nextLeaderReview returns a channel that the next ReviewLeaders closes. The caller holds the lock.
func (c *Checker) nextLeaderReview() <-chan struct{} {
	if c.leaderReview == nil {
		c.leaderReview = make(chan struct{})
	}
	return c.leaderReview
}

// watchPatroni starts the next round of a waiting series early if the leader may have changed.
func (c *Checker) watchPatroni(s *series) {
	passing := slices.ContainsFunc(s.targets, func(t *target) bool { return t.counter.health == spec.Healthy })
	prompted, notes, cluster, leader := s.changed, s.last.Patroni, s.cluster, s.last.Leader.Name
	pace := max(s.round.interval/pollsPerInterval, minPatroniGap)

	switch {
	case passing:
		c.advanceAfter(s, 0, func(ctx context.Context) bool {
			return goroutine.Sleep(ctx, minPatroniGap) && awaitClose(ctx, prompted)
		})
	case notes.AwaitsLock():
		c.advanceAfter(s, 0, func(ctx context.Context) bool { return pollForLock(ctx, notes, cluster, pace, leader) })
	}
}

// pollForLock reports whether this server or another one has become the leader. It leaves a Patroni in trouble to the regular rounds.
func pollForLock(ctx context.Context, last probe.Patroni, cluster *probe.ClusterReader, pace time.Duration, leader string) bool {
	inRace := last.IsUnlocked()
	for goroutine.Sleep(ctx, pace) {
		// The next round must not abort a request, because Patroni logs a traceback for that.
		request, cancel := probe.WithTimeout(context.WithoutCancel(ctx), stuckGrace)
		now, err := last.Requery(request)
		cancel()

		if err != nil || now.Leads() {
			return err == nil
		}

		// Another member may win the race for the lock, which the former leader has to learn. Patroni also reports no lock while it
		// cannot read its DCS, and more requests would then only burden it.
		inRace = inRace || now.IsUnlocked()
		if inRace {
			if name := now.PolledLeader(ctx, cluster); name != "" && name != leader {
				return true
			}
		}
	}
	return false
}

// repeatsFailure reports whether a prompt has caused a failed round so soon after the previous one that it must not count toward
// fall. Any reader of the API could otherwise turn a short failure into the loss of the VIP.
func (t *target) repeatsFailure(r result) bool {
	s := t.series
	if r.Err == nil || s == nil || !s.round.followsPatroni() {
		return false
	}

	began := r.at.Add(-r.took)
	if t.counter.health == spec.Healthy && t.counter.contradicting > 0 && began.Sub(t.countedFailure) < s.gap()*15/16 {
		return true
	}
	t.countedFailure = began
	return false
}
