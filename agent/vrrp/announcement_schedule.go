package vrrp

import (
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// announcementSchedule plans when a client's addresses are announced again: some rounds after a takeover, and refreshes
// after that. It has no clock. The zero value plans nothing.
type announcementSchedule struct {
	garp spec.GARP
	// due is when the next batch of a round is announced, or zero if none is scheduled.
	due time.Time
	// rounds are the times of the current round and of those to come. The first ones may be refreshes. nextAddress is how
	// many addresses of the current round were announced.
	rounds      []time.Time
	refreshes   int
	nextAddress int
	// started is the time of the first announcement, and completed counts the rounds since then.
	started   time.Time
	completed int
	// order is that of the current round. It is the zero value between rounds.
	order roundOrder
}

// batchDuration is the time for one batch of a round, unless the configured rate is lower than one address in that
// time.
const batchDuration = 10 * time.Millisecond

// A round that is later than maxAnnouncementDelay was delayed because the process was stopped, and another router may
// have taken over. Such a round is postponed by the same time. By then it is known whether this router is still active.
const maxAnnouncementDelay = 100 * time.Millisecond

// The first announcements after a takeover may be lost: a switch port that has just come up forwards nothing for up to 30 s
// (spanning tree), and whatever isolated this router may persist. So further rounds follow at doubling intervals, from
// firstRepetition to lastRepetition after the takeover, or until refreshes do the same.
const (
	firstRepetition = time.Second
	lastRepetition  = 32 * time.Second
)

// repeatGap spreads the default repeats, because a burst of them trips the rate limit of ARP inspection.
const repeatGap = 2 * time.Second

// start plans the rounds after the first one, which was just announced: garp.repeat rounds after garp.delay, and those
// for lost announcements.
func (r *announcementSchedule) start(now time.Time, g spec.GARP) {
	*r = announcementSchedule{garp: g, started: now}
	if g.Repeat == 0 {
		r.refresh(now)
		return
	}

	var gap time.Duration
	if hasDefaultPace(g) {
		gap = repeatGap
	}
	for i := range g.Repeat {
		r.rounds = append(r.rounds, now.Add(g.Delay.Std()+time.Duration(i)*gap))
	}

	for d := firstRepetition; d <= lastRepetition; d *= 2 {
		if coveredByRefresh := g.Refresh != 0 && d >= g.Refresh.Std(); coveredByRefresh {
			break
		}
		r.rounds = append(r.rounds, now.Add(d))
	}

	slices.SortFunc(r.rounds, time.Time.Compare)
	r.next(now)
}

// next plans the next round: the first one that is left, or a refresh if that is due earlier.
func (r *announcementSchedule) next(now time.Time) {
	refresh := now.Add(r.garp.Refresh.Std())
	needsRefresh := r.garp.Refresh > 0 && r.refreshes == 0
	refreshIsFirst := len(r.rounds) == 0 || r.rounds[0].After(refresh)
	if needsRefresh && refreshIsFirst {
		r.refreshes = r.garp.RefreshRepeat
		r.rounds = slices.Concat(slices.Repeat([]time.Time{refresh}, r.refreshes), r.rounds)
	}

	if len(r.rounds) == 0 {
		r.due = time.Time{}
	} else if next := r.rounds[0]; next.After(r.due) {
		r.due = next
	}
}

// refreshing reports whether the rounds after the takeover are over.
func (r *announcementSchedule) refreshing() bool { return len(r.rounds) == r.refreshes }

// refresh plans the next refresh, if refreshes are configured.
func (r *announcementSchedule) refresh(now time.Time) {
	*r = announcementSchedule{garp: r.garp}
	r.next(now)
}

// setGARP changes the settings. Rounds after a takeover keep their number and time, and get the new rate.
func (r *announcementSchedule) setGARP(now time.Time, g spec.GARP) {
	if r.garp == g {
		return
	}

	r.garp = g
	if r.refreshing() {
		r.refresh(now)
	}
}

func (r *announcementSchedule) isDue(now time.Time) bool {
	return !r.due.IsZero() && !now.Before(r.due)
}

// nextBatch returns which of n addresses, from (inclusive) to (exclusive), are to be announced now. It plans the next
// batch.
func (r *announcementSchedule) nextBatch(now time.Time, n int) (from, to int) {
	if !r.isDue(now) {
		return 0, 0
	}
	if now.Sub(r.due) > maxAnnouncementDelay {
		r.due = now.Add(maxAnnouncementDelay)
		return 0, 0
	}

	rate := max(r.garp.Rate, 1)
	perBatch := max(rate*int(batchDuration)/int(time.Second), 1)
	from = min(r.nextAddress, n)
	to = min(from+perBatch, n)

	var pause time.Duration
	if r.order.pauses && r.order.leaders <= to {
		to, pause = max(from, r.order.leaders), headStart
		r.order.pauses = false
	}

	r.nextAddress = to
	r.due = now.Add(pause + time.Duration(to-from)*time.Second/time.Duration(rate))
	if to < n {
		return from, to
	}

	// The round is complete.
	r.nextAddress, r.order = 0, roundOrder{}
	r.completed++
	r.rounds = r.rounds[1:]
	r.refreshes = max(r.refreshes-1, 0)
	r.next(now)
	return from, to
}
