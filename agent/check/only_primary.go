package check

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/check/probe"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// The only primary keeps its VIP although its tracker cannot verify the role, because removing the VIP helps nobody. This file
// has what applies to trackers alone. rivals.go has what they share with real servers.

func (r round) selectsPrimary() bool { return r.followsPatroni() || r.script.SelectsPrimary() }

// hasRole reports whether a check script of the series claims the role of a primary.
func (s *series) hasRole() bool {
	claims := slices.ContainsFunc(s.targets, func(t *target) bool { return t.id.isScript() && t.claimsRole() })
	return claims && s.round.selectsPrimary()
}

// claimsRole reports whether the target passes, or would if no rival were in doubt.
func (t *target) claimsRole() bool { return t.counter.health == spec.Healthy || t.roleSuspended }

// noteSuspension updates roleSuspended after a round.
func (t *target) noteSuspension(before spec.Health) {
	hadRole := before == spec.Healthy || t.roleSuspended
	onlyDoubted := t.roleDoubt.exists() && !t.roleDoubt.promoted && !t.lastConclusive.failed

	t.roleSuspended = t.id.isScript() && hadRole && onlyDoubted && t.counter.health == spec.Unhealthy
}

// restoreRole ends a suspension once its doubt is gone, as when a replica is back from a reboot.
func (t *target) restoreRole(r result) {
	if t.roleSuspended && r.hidesRole() && !t.roleDoubt.exists() {
		t.counter = t.counter.decided(spec.Healthy)
		t.changed, t.reason = r.at, ""
	}
}

// trackerDoubt returns the doubt about the role of a check script, whose last round has hidden it.
func (t *target) trackerDoubt(r result, now time.Time, rivals []Rival) roleDoubt {
	for _, rival := range rivals {
		if rival.namesOtherLeader(r.Leader, now.Sub(t.lastConclusive.at)) {
			return roleDoubt{reason: fmt.Sprintf("the Patroni of %s names %q as the leader", rival.Name, rival.Check.Leader.Name), promoted: true}
		}

		// The VIP was free, so a rival that is down now may have taken writes meanwhile.
		if t.roleSuspended && rival.WasPrimary && !rival.Check.Passed {
			return roleDoubt{reason: rival.Name + " was last seen as a primary"}
		}
	}

	if t.isLockedOut(r) {
		rivals = slices.DeleteFunc(slices.Clone(rivals), Rival.isLockedOut)
	}

	doubt := strongestDoubt(t.lastConclusive, now, rivals)
	if r.Patroni.HasLock() && !doubt.promoted {
		return roleDoubt{}
	}
	return doubt
}

// namesOtherLeader reports whether a rival's Patroni has named another leader while this one's role was unverified. An older name
// may be that of a predecessor, from a Patroni that lags.
func (r Rival) namesOtherLeader(own probe.NamedLeader, unverifiedFor time.Duration) bool {
	theirs := r.Check.Leader
	isNews := r.Check.At.Sub(theirs.Since) < unverifiedFor
	return own.IsSelf && theirs.Name != "" && theirs.Name != own.Name && isNews
}

func (t *target) isLockedOut(r result) bool {
	return r.rejected() && t.run != nil && t.run.round.selectsPrimary()
}

// isLockedOut reports whether a replica rejects the login too, as after a change of the password. It could not get the VIP even
// if it were promoted.
func (r Rival) isLockedOut() bool { return r.Unknown == "" && r.Check.Rejected && !r.Healthy }

// hidesPromotions reports whether the target keeps its role although a promotion would go unnoticed.
func (t *target) hidesPromotions() bool {
	return t.keepsRole() && t.isLockedOut(t.last) && slices.ContainsFunc(t.last.rivals[t.id.script], Rival.isLockedOut)
}

// startRivalWatch acts on the prompt of a promoted partner for as long as a role is unverified. A round would first wait for its
// timeout. The caller holds the lock.
func (c *Checker) startRivalWatch(ctx context.Context, s *series) {
	if s.watchesRivals || !s.last.hidesRole() || !s.hasRole() {
		return
	}

	s.watchesRivals = true
	prompted, interval := c.nextLeaderReview(), s.round.interval
	c.rounds.Go(func() { c.watchRivals(ctx, s, prompted, interval) })
}

func (c *Checker) watchRivals(ctx context.Context, s *series, prompted <-chan struct{}, interval time.Duration) {
	for ctx.Err() == nil {
		waiting, cancel := context.WithTimeout(ctx, interval)
		wasPrompted := awaitClose(waiting, prompted)
		cancel()

		c.mu.Lock()
		needed := s.last.hidesRole() && s.hasRole()
		s.watchesRivals = needed
		if wasPrompted {
			prompted = c.nextLeaderReview()
		}
		c.mu.Unlock()

		if !needed {
			return
		}
		if wasPrompted {
			c.yieldToPromoted(ctx, s)
			goroutine.Sleep(ctx, minPatroniGap)
		}
	}
}

// yieldToPromoted fails the targets whose role another server is known to have taken. The caller does not hold the lock.
func (c *Checker) yieldToPromoted(ctx context.Context, s *series) {
	ctx, cancel := probe.WithTimeout(ctx, lateRivalsTimeout)
	defer cancel()
	rivals := c.readRivals(ctx, s)

	var changes healthChanges
	defer changes.notify(c)

	c.mu.Lock()
	defer c.mu.Unlock()

	now := time.Now()
	for _, t := range s.targets {
		if !t.last.hidesRole() || t.counter.health != spec.Healthy {
			continue
		}
		if doubt := t.trackerDoubt(t.last, now, rivals[t.id.script]); doubt.promoted {
			t.loseRole(doubt, now)
			c.reportHealth(t, spec.Healthy)
			changes.add(t.id)
		}
	}
}
