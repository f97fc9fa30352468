package readiness

import (
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/internal/daemon/housekeeping"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	// electionWindow is how long a director compares itself with the others after an election.
	electionWindow = 10 * time.Second
	// reviewInterval is how often a holder looks for failures that cause no event, such as a new firewall rule. A review
	// builds a snapshot, so the interval grows by itself for every serversPerReview real servers.
	reviewInterval   = 12 * housekeeping.Interval
	serversPerReview = 2000
	// standInPoll is how often a director that has left an anycast address checks that another one announces it.
	standInPoll = 500 * time.Millisecond
)

// Yielder gives up the VIPs that this director holds although the ranking demotes it. It reads the other directors only
// after an election or Doubt, and while this one is failing, outdated or away. All fields are required.
//
// A move starts when its reason has lasted long enough, fresh facts confirm it, and damping permits it. A review waits
// for its moves, so two reviews never overlap.
type Yielder struct {
	// Gate supplies the facts that confirm a move, and Polled those that detect one.
	Gate   *Gate
	Polled Sources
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
	StandIn func(address string, needed bool)

	wake     chan struct{}
	initWake sync.Once
	// doubted is when Doubt was last called, in Unix nanoseconds.
	doubted atomic.Int64

	// The rest belongs to Run. outdated means that the last round found a missed change.
	streaks  streaks
	outdated bool
	servers  int
}

func (y *Yielder) woken() chan struct{} {
	y.initWake.Do(func() { y.wake = make(chan struct{}, 1) })
	return y.wake
}

// Trigger signals that a role or the state of a service has changed. It does not block.
func (y *Yielder) Trigger() {
	goroutine.Wake(y.woken())
}

// Doubt signals that this director may have missed something, for example because another one has come back.
func (y *Yielder) Doubt() {
	y.doubted.Store(time.Now().UnixNano())
	y.Trigger()
}

// Run works until the context is done.
func (y *Yielder) Run(ctx context.Context) error {
	for {
		var next <-chan time.Time
		if again := y.review(ctx); again > 0 {
			next = time.After(again)
		} else {
			next = housekeeping.Next(reviewInterval * time.Duration(1+y.servers/serversPerReview))
		}

		// Limit the rate of reviews, because among many services some change all the time.
		pause := time.After(minPoll)
		select {
		case <-ctx.Done():
			return nil
		case <-y.woken():
			select {
			case <-pause:
			case <-next:
			}
		case <-next:
		}
	}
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
	doubts := y.outdated || time.Since(time.Unix(0, y.doubted.Load())) < electionWindow
	y.outdated = false

	objects := y.objectsToCompare(ctx, doubts)
	if len(objects) == 0 {
		return 0
	}

	began := time.Now()
	subjects := slices.Collect(maps.Keys(objects))
	f := y.Polled.untilSuccessors(subjects).facts(ctx)
	f.lasted = func(c condition) time.Duration { return y.streaks.observe(c, began) }
	freshFacts := sync.OnceValue(func() facts {
		fresh := y.Gate.untilSuccessors(subjects).facts(ctx)
		fresh.lasted = f.lasted
		return fresh
	})

	var moves sync.WaitGroup
	defer moves.Wait()

	again = maxPoll
	for object, sinceElection := range objects {
		if isAway(f.own, object) {
			y.StandIn(object.Name, len(f.rank(object).holders()) == 0)
			again = min(again, standInPoll)
			continue
		}

		// The polled facts may be old, so they only detect a move.
		m := f.yield(object, sinceElection)
		if m.isDue() {
			m = freshFacts().yield(object, sinceElection)
		}
		y.outdated = y.outdated || m.outdated

		if m.isDue() && y.permits(groupOf(f.own, object), m) {
			moves.Go(func() { y.yield(ctx, object, m) })
		}

		switch {
		case m.wait > 0 && m.harm != noHarm:
			again = min(again, m.wait)
		case m.wait > 0:
			again = min(again, max(minPoll, m.wait))
		}
		if seeksSuccessor(f.own, object) {
			again = min(again, failingPoll)
		}

		unconfirmedDoubt := doubts && !y.outdated
		if sinceElection < electionWindow || unconfirmedDoubt {
			again = min(again, max(minPoll, min(sinceElection, electionWindow)/4))
		}
	}

	return again
}

// objectsToCompare returns the objects for which the other directors have to be read. It reads only this director.
func (y *Yielder) objectsToCompare(ctx context.Context, doubts bool) map[spec.Subject]time.Duration {
	objects := y.objects()
	if len(objects) == 0 || len(y.Partners()) == 0 {
		return nil
	}

	own := y.Polled.Self(ctx)
	y.servers = own.Servers()
	if doubts {
		return objects
	}

	troubled := serving.Troubled(own)
	maps.DeleteFunc(objects, func(object spec.Subject, sinceElection time.Duration) bool {
		settled := sinceElection >= electionWindow && !isAway(own, object) && !seeksSuccessor(own, object)
		return settled && !slices.ContainsFunc(serving.VIPsOf(own, object), troubled)
	})
	return objects
}

// permits reports whether damping allows a move now, and starts its hold-down.
func (y *Yielder) permits(group spec.Subject, m move) bool {
	// Only an overload follows the VIPs. After any graver failure the holder has nothing to lose, however often it happens.
	if m.harm > serviceImpaired {
		return true
	}

	// The return to a local service is damped by the flapping of its tracker, which lets the first one pass.
	delaysReturn := m.urgent && m.harm == noHarm
	return y.Gate.holdDowns.begin(group, delaysReturn)
}

// yield makes a move.
func (y *Yielder) yield(ctx context.Context, object spec.Subject, m move) {
	if !m.urgent {
		done := y.Prepare(ctx, object)
		defer done()

		// An apply may have updated this director during the preparation.
		own, _ := y.Gate.facts(ctx).rank(object).own()
		if own.Outdated == "" && own.Excluded == nil {
			return
		}
	}

	y.Yield(ctx, object, m.reason)
}

// isAway reports whether a director has left an anycast address to the others by a failover.
func isAway(s *spec.Snapshot, object spec.Subject) bool {
	return object.Kind == spec.KindAnycastAddress && s.AnycastAddresses[object.Name].Status.Failover
}

func seeksSuccessor(s *spec.Snapshot, object spec.Subject) bool {
	return object.Kind == spec.KindVRRPInstance && member{s, s.VRRPInstances[object.Name]}.seeksSuccessor()
}
