package readiness

import (
	"context"
	"maps"
	"net/netip"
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

// Yielder hands over the VIPs that this director holds although the ranking demotes it. It reads the other directors only
// after an election or Doubt, and while this one is failing, outdated or away. All fields are required.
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
	// Yield hands an instance or an anycast address over.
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
		// Among many services, some change all the time.
		pause := time.After(minPoll)
		select {
		case <-ctx.Done():
			return nil
		case <-y.woken():
			<-pause
		case <-next:
		}
	}
}

// held returns what this director holds or has left to others, with the time since the last election.
func (y *Yielder) held() map[spec.Subject]time.Duration {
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
	held, doubts := y.held(), y.outdated || time.Since(time.Unix(0, y.doubted.Load())) < electionWindow
	if y.outdated = false; len(held) == 0 || len(y.Partners()) == 0 {
		return 0
	}
	own := y.Polled.Self(ctx)
	y.servers = own.Servers()
	troubled := serving.Troubled(own)
	maps.DeleteFunc(held, func(object spec.Subject, since time.Duration) bool {
		return !doubts && since >= electionWindow && !isAway(own, object) && !slices.ContainsFunc(vipsOfObject(own, object), troubled)
	})
	if len(held) == 0 {
		return 0
	}
	began := time.Now()
	f := y.Polled.facts(ctx)
	f.lasted, again = func(c condition) time.Duration { return y.streaks.observe(c, began) }, maxPoll
	var moves sync.WaitGroup
	defer moves.Wait()
	confirmed := sync.OnceValue(func() facts {
		fresh := y.Gate.facts(ctx)
		fresh.lasted = f.lasted
		return fresh
	})
	for object, since := range held {
		if isAway(f.own, object) {
			y.StandIn(object.Name, len(f.rank(object).holders()) == 0)
			again = min(again, standInPoll)
			continue
		}
		m := f.yield(object, since)
		if m.reason != "" && m.wait <= 0 {
			m = confirmed().yield(object, since)
		}
		y.outdated = y.outdated || m.outdated
		switch {
		case m.reason != "" && m.wait <= 0 && y.Gate.holdDowns.begin(groupOf(f.own, object), m.urgent):
			moves.Go(func() { y.yield(ctx, object, m) })
		case m.wait > 0:
			again = min(again, max(minPoll, m.wait))
		}
		if since < electionWindow || doubts && !y.outdated {
			again = min(again, max(minPoll, min(since, electionWindow)/4))
		}
	}
	return again
}

// yield makes a move. An apply may update this director while a move that is not urgent is being prepared.
func (y *Yielder) yield(ctx context.Context, object spec.Subject, m move) {
	if !m.urgent {
		defer y.Prepare(ctx, object)()
		if own, _ := y.Gate.facts(ctx).rank(object).own(); own.Outdated == "" && own.Excluded == nil {
			return
		}
	}
	y.Yield(ctx, object, m.reason)
}

func isAway(s *spec.Snapshot, object spec.Subject) bool {
	return object.Kind == spec.KindAnycastAddress && s.AnycastAddresses[object.Name].Status.Failover
}

func vipsOfObject(s *spec.Snapshot, object spec.Subject) []netip.Addr {
	if object.Kind == spec.KindAnycastAddress {
		return s.AnycastAddresses[object.Name].Spec.Addresses
	}
	return member{s, s.VRRPInstances[object.Name]}.vips()
}
