package readiness

import (
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/support/housekeeping"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving/rules"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	// failingPoll is how often a failing holder looks for a successor. No event reports another director's recovery.
	failingPoll = 500 * time.Millisecond
	// reviewInterval is how often a holder looks for failures that cause no event, such as a new firewall rule. A review
	// builds a snapshot, so the interval grows by itself for every serversPerReview real servers.
	reviewInterval   = 12 * housekeeping.Interval
	serversPerReview = 2000
	// Each election causes reviews, and each review reads all servers. So with many of both, reviews are further apart.
	pausePerInstanceAndServer, maxPause = 2500 * time.Nanosecond, 2 * time.Second
	// standInPoll is how often a director that has left an anycast address checks that another one announces it.
	standInPoll = 500 * time.Millisecond
)

// Yielder gives up the VIPs that this director holds although the table prefers another one. It reads the other directors only
// after an election or Recheck, and while this one is failing, outdated or away.
//
// A move starts when its reason has lasted long enough, fresh facts confirm it, and damping permits it. A review waits
// for its moves, so two reviews never overlap.
type Yielder struct {
	// Gate supplies the facts that confirm a move, and Polled those that detect one.
	Gate   *Gate
	Polled Sources
	// Matters reports whether a virtual server fails here, or is tracked. It does not build a whole snapshot.
	Matters func(ctx context.Context, service string) bool
	// Partners returns the other directors.
	Partners func() spec.Partners
	// Instances returns the active VRRP instances, with the time since their last election.
	Instances func() map[string]time.Duration
	// Addresses returns the states of the anycast addresses.
	Addresses func() map[string]spec.AnycastAddressState
	// Prepare returns when an object can move without the loss of a connection. That stays so until done is called.
	Prepare func(context.Context, spec.Subject) (done func())
	// Yield moves the traffic of an instance or an anycast address to another director.
	Yield func(ctx context.Context, object spec.Subject, reason string)
	// StandIn sets whether an anycast address that was left to the others has to be announced.
	StandIn   func(address string, needed bool)
	Failovers Failovers

	wake     chan struct{}
	initWake sync.Once
	// recheckRequested is when Recheck was last called, in Unix nanoseconds.
	recheckRequested atomic.Int64
	news             news

	// The rest belongs to Run. outdated means that the last round found a missed change.
	streaks            streaks
	backlogs           backlogs
	terms              terms
	outdated           bool
	servers, instances int
	// resigned is that of facts, and suspended has the instances whose failover resumes when a successor recovers.
	resigned  map[spec.Subject]bool
	suspended map[string]suspension
}

func (y *Yielder) woken() chan struct{} {
	y.initWake.Do(func() { y.wake = make(chan struct{}, 1) })
	return y.wake
}

// Trigger signals that some virtual servers have changed or, without names, anything else. It does not block.
func (y *Yielder) Trigger(services ...string) {
	y.news.add(services)
	goroutine.Wake(y.woken())
}

// Recheck signals that this director may have missed something, for example because another one has come back.
func (y *Yielder) Recheck() {
	y.recheckRequested.Store(time.Now().UnixNano())
	y.Trigger()
}

// Run works until the context is done.
func (y *Yielder) Run(ctx context.Context) error {
	for ctx.Err() == nil {
		y.news.take()
		if again := y.review(ctx); again > 0 {
			y.awaitReview(ctx, time.After(again), func() bool { return true })
			continue
		}

		next := housekeeping.Next(reviewInterval * time.Duration(1+y.servers/serversPerReview))
		y.awaitReview(ctx, next, func() bool { return y.hasRelevantNews(ctx) })
	}
	return nil
}

// awaitReview returns at the next regular review, or after a Trigger. One that is not relevant only brings the next review forward,
// because a change can cause a failure that has no event of its own.
func (y *Yielder) awaitReview(ctx context.Context, next <-chan time.Time, isRelevant func() bool) {
	// Limit the rate, because among many services some change all the time.
	pause := time.After(y.pause())
	var wake chan struct{} // nil during a pause
	var soon <-chan time.Time

	for {
		select {
		case <-ctx.Done():
			return
		case <-next:
			return
		case <-soon:
			return
		case <-pause:
			wake = y.woken()
		case <-wake:
			if isRelevant() {
				return
			}
			wake, pause = nil, time.After(minPoll)
			if soon == nil {
				soon = time.After(maxPause)
			}
		}
	}
}

func (y *Yielder) pause() time.Duration {
	return min(max(minPoll, time.Duration(y.instances*y.servers)*pausePerInstanceAndServer), maxPause)
}

// hasRelevantNews is for a director that has had nothing to compare. A review builds a whole snapshot, which an apply of many working
// services would otherwise cause all the time.
func (y *Yielder) hasRelevantNews(ctx context.Context) bool {
	services, isGeneral := y.news.take()
	if isGeneral || len(y.objects()) == 0 {
		return isGeneral
	}
	return slices.ContainsFunc(services, func(name string) bool { return y.Matters(ctx, name) })
}

// objects returns what this director holds or has left to others, with the time since the last election.
func (y *Yielder) objects() map[spec.Subject]time.Duration {
	all := map[spec.Subject]time.Duration{}
	for name, since := range y.Instances() {
		all[spec.KindVRRPInstance.Named(name)] = since
	}
	for name, is := range y.Addresses() {
		if is.State == spec.AnycastAdvertised || is.Failover {
			all[spec.KindAnycastAddress.Named(name)] = time.Since(is.Since)
		}
	}
	return all
}

// review judges what this director holds, and returns when to do so again, or 0.
func (y *Yielder) review(ctx context.Context) (again time.Duration) {
	y.streaks.nextRound()
	rechecks := y.outdated || time.Since(time.Unix(0, y.recheckRequested.Load())) < rules.ElectionWindow
	y.outdated = false

	explained := map[string]rules.Decision{}
	defer y.Gate.publish(spec.InstanceActive, explained)

	y.forgetResignations(ctx)
	y.forgetSuspensions()
	objects := y.objectsToCompare(ctx, rechecks)
	if len(objects) == 0 {
		return 0
	}

	began := time.Now()
	subjects := slices.Collect(maps.Keys(objects))
	f := y.Polled.untilSuccessors(subjects).facts(ctx)
	f.lasted = func(c condition) time.Duration { return y.streaks.observe(c, began) }
	f.holdDowns, f.resigned, f.terms = &y.Gate.holdDowns, y.resigned, y.terms
	f.lagging = y.backlogs.measure(ctx, f, f.unhurried(objects), y.Gate.Scripts)

	freshFacts := sync.OnceValue(func() facts {
		fresh := y.Gate.untilSuccessors(subjects).facts(ctx)
		fresh.lasted, fresh.holdDowns, fresh.resigned, fresh.lagging = f.lasted, f.holdDowns, f.resigned, f.lagging
		fresh.terms = f.terms
		return fresh
	})

	var moves sync.WaitGroup
	defer moves.Wait()

	again = maxPoll
	for object, sinceElection := range objects {
		if isAway(f.own, object) {
			y.StandIn(object.Name, len(f.rank(object).Holders()) == 0)
			again = min(again, standInPoll)
			continue
		}

		// The polled facts may be old, so they only detect a move.
		m := f.yield(object, sinceElection)
		if m.isDue() && m.Rule == spec.RuleUnreadable {
			m = f.withOwn(y.Gate.Self(ctx)).yield(object, sinceElection) // another read would only time out again
		} else if m.isDue() {
			m = freshFacts().yield(object, sinceElection)
		}
		y.outdated = y.outdated || m.outdated

		switch {
		case m.isDue():
			if y.permits(groupOf(f.own, object), m.choice) {
				moves.Go(func() { y.yield(ctx, object, m.choice) })
			}
		case y.isRecalled(object):
			explained[object.Name] = y.resumeFailover(ctx, freshFacts(), object.Name, &moves)
			again = min(again, dampedPoll)
		case m.failing && object.Kind == spec.KindVRRPInstance:
			explained[object.Name] = m.Decision
		}

		if m.Left > 0 {
			again = min(again, m.Left)
		}
		if seeksSuccessor(f.own, object) {
			again = min(again, failingPoll)
		}

		stillLooking := rechecks && !y.outdated
		if sinceElection < rules.ElectionWindow || stillLooking {
			again = min(again, max(y.pause(), min(sinceElection, rules.ElectionWindow)/4))
		}
	}

	return again
}

// objectsToCompare returns the objects for which the other directors have to be read. It reads only this director.
func (y *Yielder) objectsToCompare(ctx context.Context, rechecks bool) map[spec.Subject]time.Duration {
	objects := y.objects()
	if len(objects) == 0 || len(y.Partners()) == 0 {
		return nil
	}

	own := y.Polled.Self(ctx)
	y.servers, y.instances, y.terms = own.Servers(), len(own.VRRPInstances), y.terms.next(own, objects)
	if rechecks {
		return objects
	}

	index := serving.IndexOf(own)
	maps.DeleteFunc(objects, func(object spec.Subject, sinceElection time.Duration) bool {
		mayFail := seeksSuccessor(own, object) || y.terms.hasWeakened(object)
		settled := sinceElection >= rules.ElectionWindow && !isAway(own, object) && !mayFail && !y.isRecalled(object)
		return settled && !index.IsTroubled(serving.VIPsOf(own, object))
	})
	return objects
}

// permits starts the damping of a move. It returns false if another instance of the sync group has just done so.
func (y *Yielder) permits(group spec.Subject, c choice) bool {
	switch c.Rule {
	case spec.RuleOutage:
		return true
	case spec.RuleUnreadable:
		y.resigned[group] = true
		return true
	}

	// The return to a local service is damped by the flapping of its tracker, which lets the first one pass.
	delaysReturn := c.Urgent && !c.byYieldOn()
	return y.Gate.holdDowns.begin(group, delaysReturn)
}

// forgetResignations lets a group resign again once its service has run in between.
func (y *Yielder) forgetResignations(ctx context.Context) {
	remaining := map[spec.Subject]bool{}
	if len(y.resigned) > 0 {
		own := y.Gate.Self(ctx)
		for name := range own.VRRPInstances {
			group := groupOf(own, spec.KindVRRPInstance.Named(name))
			if y.resigned[group] && rules.MemberOn(own, name).HasStopped() {
				remaining[group] = true
			}
		}
	}
	y.resigned = remaining
}

// yield makes a move.
func (y *Yielder) yield(ctx context.Context, object spec.Subject, c choice) {
	if !c.Urgent {
		done := y.Prepare(ctx, object)
		defer done()

		// An apply may have updated this director during the preparation.
		own, _ := y.Gate.facts(ctx).rank(object).Own()
		if own.Outdated == "" && own.Excluded == nil {
			return
		}
	}

	if object.Kind == spec.KindVRRPInstance {
		y.Gate.successors.note(object.Name, c)
	}
	y.Yield(ctx, object, c.Detail)
}

// isAway reports whether a director has left an anycast address to the others by a failover.
func isAway(s *spec.Snapshot, object spec.Subject) bool {
	return object.Kind == spec.KindAnycastAddress && s.AnycastAddresses[object.Name].Status.Failover
}

func seeksSuccessor(s *spec.Snapshot, object spec.Subject) bool {
	return object.Kind == spec.KindVRRPInstance && rules.MemberOn(s, object.Name).SeeksSuccessor()
}
