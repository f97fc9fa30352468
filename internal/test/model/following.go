package model

import (
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/model/edit"
)

// This file has the promise of yield_on: while the directors can read each other, clients are served within a bound
// whenever some director could serve them. No excuse and no known failure applies to it.

// The bounds, with adverts every second.
const (
	// routerBound runs from the loss of the router.
	routerBound = 5 * time.Second
	// supersededBound runs from a promotion. One check shows it, and two more may pass.
	supersededBound = 3 * edit.RoleCheckInterval
	// promotionBound runs from the promotion of a replica while there is no primary.
	promotionBound = edit.RoleCheckInterval + moveBound
	// moveBound is how long a VIP takes to move once the directors know that it must.
	moveBound = 100 * time.Millisecond
)

// promise is what yield_on guarantees during a step. The zero value guarantees nothing.
type promise struct {
	given bool
	// gaps is when new connections may fail.
	gaps periods
}

func vipFollowsService(o observation) error {
	if !o.promise.given {
		return nil
	}

	return describe(slices.DeleteFunc(slices.Clone(o.losses), func(l loss) bool {
		return l.usage != fresh || l.service != edit.EditedService || o.promise.gaps.overlap(period{l.at, l.at + time.Second})
	}))
}

// promiseFor derives the promise of a step from its faults.
func promiseFor(episodes []episode, t edit.Transition, slack time.Duration) promise {
	c := t.Prepared
	if !c.YieldsOnEverything() || !t.Edited.Equal(c) || forgetsRouter(episodes) {
		return promise{}
	}

	// Overlapping faults may send the VIP to a director whose own failure is not known yet, or cost a second election.
	if len(episodes) > 1 {
		slack += c.TakeoverTime()
	}

	p, unable := promise{given: true}, map[string]periods{}
	recovery := c.DetectionTime() + c.TakeoverTime() + slack
	for _, e := range episodes {
		gap, covered := gapOf(e, c)
		if !covered {
			return promise{}
		}

		if gap > 0 {
			p.gaps = append(p.gaps, period{e.from, e.from + gap + slack})
		}

		// A director that could not send may still be active. As after a partition, its next advert can win before it yields.
		if e.Kind == edit.ReceiveOnly {
			p.gaps = append(p.gaps, period{e.to, e.to + c.AdvertInterval() + moveBound + slack})
		}

		if slices.Contains(disabling, e.Kind) {
			unable[e.director()] = append(unable[e.director()], period{e.from, e.to + recovery})
		}
	}

	p.gaps = append(p.gaps, whileAll(unable, c.Carriers())...)
	return p
}

// disabling are the covered faults during which their director cannot serve.
var disabling = []edit.FaultKind{edit.ProxyDies, edit.LosesRouter, edit.SendOnly, edit.ReceiveOnly, edit.Crash, edit.Shutdown}

// gapOf returns how long clients may fail from the start of a fault, and whether the promise covers that fault.
func gapOf(e episode, c edit.Config) (gap time.Duration, covered bool) {
	slowerAdverts := c.AdvertInterval() - time.Second

	switch e.Kind {
	case edit.Deaf, edit.Mute, edit.RouterDies, edit.RestartsEmpty, edit.Shutdown:
		return 0, true
	case edit.Crash, edit.BootsWritable:
		return c.TakeoverTime(), true
	case edit.ProxyDies:
		return c.DetectionTime() + c.AdvertInterval(), true
	case edit.LosesRouter, edit.SendOnly, edit.ReceiveOnly:
		return max(routerBound+slowerAdverts, c.TakeoverTime()), true
	case edit.Promote:
		return supersededBound + slowerAdverts, true
	case edit.Switchover:
		return e.to - e.from + promotionBound, true
	}
	return 0, false
}

// forgetsRouter reports whether a director boots without its router. Only a router that has responded before counts as lost.
func forgetsRouter(episodes []episode) bool {
	for _, lost := range ofKinds(episodes, edit.LosesRouter, edit.SendOnly, edit.ReceiveOnly) {
		for _, off := range ofKinds(episodes, edit.Crash, edit.Shutdown) {
			if off.Target == lost.Target && (periods{lost.period}).overlap(period{off.to, off.to + routerBound}) {
				return true
			}
		}
	}
	return false
}

func ofKinds(episodes []episode, kinds ...edit.FaultKind) []episode {
	return slices.DeleteFunc(slices.Clone(episodes), func(e episode) bool { return !slices.Contains(kinds, e.Kind) })
}
