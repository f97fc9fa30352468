package model

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/model/edit"
)

// This file has the promise of confirmed moves: a failover or a preemption is undone if, and only if, the successor does not
// serve. No known failure applies to it.

// undoBound is how long a successor that does not serve may hold the VIP.
const undoBound = 5 * time.Second

// injectHidden sets a fault for the rest of its time, once the director is a backup that gets no new connections.
func (r *runner) injectHidden(f edit.Fault, d *node, c edit.Config) error {
	site, drains := r.site.(MoveSite)
	vip := c.Targets()[edit.EditedService].Endpoint.Addr()

	for ; f.Lasts > 0; f.Lasts -= termResolution {
		holds, err := d.Holds(vip)
		if err != nil {
			return err
		}

		handsOver := drains && site.HandsOver(d.name, vip)
		if !holds && !handsOver {
			return inject(f, d)
		}
		time.Sleep(termResolution)
	}
	return nil
}

// reinstate clears the demotions, as an operator does after the repair. workingMovesStay judges whether they were right.
func (r *runner) reinstate(ctx context.Context, w *watch, t edit.Transition) (err error) {
	for _, d := range r.directors {
		if w.wasDemoted(d) {
			err = errors.Join(err, r.undo(ctx, d, t.Prepared.Carrier()+"/failover", t.Edited.Carrier()+"/failover"))
		}
	}
	return err
}

// failedTerms returns the parts of the terms in which a director had a hidden fault.
func (o observation) failedTerms() (all []term) {
	for _, e := range ofKinds(o.episodes, edit.HiddenFaults...) {
		for _, held := range o.termsOf(e.director()) {
			if e.from <= held.from && held.from <= e.to+termResolution {
				all = append(all, term{e.director(), period{held.from - termResolution, min(held.to, e.to)}})
			}
		}
	}
	return all
}

// isForced reports whether a term began without a former holder that could take the VIP back.
func (o observation) isForced(t term) bool {
	var former term
	for _, other := range o.terms {
		if other.director != t.director && former.from <= other.from && other.from <= t.from+termResolution {
			former = other
		}
	}

	return slices.ContainsFunc(ofKinds(o.episodes, edit.Evictions...), func(e episode) bool {
		return e.director() == former.director && (period{e.from, e.to + o.recovery}).overlaps(period{t.from, t.from + undoBound})
	})
}

// deadline returns when a failed term has to end. A failing witness starts no yield, so a forced term lasts as it would with
// plain VRRP: until a director with a higher priority works. No damping may prolong it.
func (o observation) deadline(t term) time.Duration {
	deadline := t.from + undoBound
	if !o.isForced(t) {
		return deadline
	}

	away := map[string]periods{}
	for _, e := range slices.Concat(ofKinds(o.episodes, edit.Evictions...), ofKinds(o.episodes, edit.Failover)) {
		away[e.director()] = append(away[e.director()], period{e.from, e.to + o.recovery})
	}

	preemptors := o.before.Preemptors(t.director)
	works := func(director string) bool { return !away[director].contain(deadline) }
	for deadline < t.to && !slices.ContainsFunc(preemptors, works) {
		deadline += termResolution
	}
	return deadline
}

// untilUndone returns when clients may fail because a move is being confirmed, or cannot be undone yet.
func (o observation) untilUndone() (all periods) {
	for _, t := range o.failedTerms() {
		all = append(all, period{t.from, min(t.to, o.deadline(t))})
	}
	return all
}

func failedMovesAreUndone(o observation) error {
	failed := o.failedTerms()
	for i, t := range failed {
		if t.to > o.deadline(t) {
			return fmt.Errorf("%s held the VIP from %.1fs to %.1fs without serving it", t.director, t.from.Seconds(), t.to.Seconds())
		}
		if i > 0 && !o.mayRetry(failed[i-1], t) {
			return fmt.Errorf("%s took the VIP again at %.1fs, although it had failed at %.1fs", t.director, t.from.Seconds(), failed[i-1].from.Seconds())
		}
	}
	return nil
}

// mayRetry reports whether a director's earlier term was cut short or had no judge, or an operator has cleared its demotion
// since. Even a demoted director replaces one that fails.
func (o observation) mayRetry(earlier, later term) bool {
	wasJudged := slices.ContainsFunc(o.demotions, func(d demotion) bool { return d.overlaps(earlier.period) })
	if o.isForced(later) || o.isForced(earlier) && !wasJudged {
		return true
	}

	return slices.ContainsFunc(ofKinds(o.episodes, edit.Failover, edit.Shutdown, edit.Crash, edit.ProxyDies), func(e episode) bool {
		interrupted := !wasJudged && (periods{earlier.period}).containAny(e.from, e.to)
		cleared := e.Kind == edit.Failover && e.director() == later.director && earlier.from <= e.to && e.to <= later.to
		return interrupted || cleared
	})
}

func (all periods) containAny(times ...time.Duration) bool {
	return slices.ContainsFunc(times, all.contain)
}

func workingMovesStay(o observation) error {
	for _, d := range o.demotions {
		hadLoss := slices.ContainsFunc(o.losses, func(l loss) bool { return l.usage == fresh && d.from <= l.at && l.at <= d.to })
		if !hadLoss {
			return fmt.Errorf("%s served from %.1fs to %.1fs, but was demoted: %s", d.director, d.from.Seconds(), d.to.Seconds(), d.evidence)
		}
	}
	return nil
}
