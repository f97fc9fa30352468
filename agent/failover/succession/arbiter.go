// Package succession lets the best backup take a vacant active role without waiting for its VRRP timer.
//
// A backup first publishes its claim, and then reads the partners. It takes over only if none of them has a claim or is
// active. Of two claimants, at least one therefore sees the other, and the worse one gives way. Without a verdict, the timers
// decide. docs/decisions/vrrp.md has the design.
package succession

import (
	"context"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// minPoll is the shortest pause between two requests to a partner for one contest. The pause grows with the contest's age.
const minPoll = 2 * time.Millisecond

// Config is what an Arbiter needs. All fields are required.
type Config struct {
	// Own returns what the partners read from this director.
	Own      func(context.Context) (spec.Election, error)
	Partners func() spec.Partners
	// UnicastPeers returns the number of routers that an instance sends its adverts to, or 0 with multicast.
	UnicastPeers func(instance string) int
	// Read returns a result that is no older than the call.
	Read func(ctx context.Context, partner string) (spec.Election, error)
	// These are the methods of vrrp.Engine.
	Succeed, GiveWay, DoubtSilence func(claims map[string]spec.ElectionClaim)
}

// Arbiter settles the claims of this director's instances. They all share its requests, and it makes none in a stable cluster.
//
// Its state belongs to Run. Each round reads this director's claims before it starts a request, so a response is newer than
// every claim of the same or an earlier round.
type Arbiter struct {
	Config
	wake      chan struct{}
	responses chan response
	requests  sync.WaitGroup

	round    uint64
	partners map[string]*partner
	// contests are by their first member.
	contests map[string]*contest
	// strangers are the active routers that are not known to be partners, with the round in which each appeared.
	strangers map[netip.Addr]uint64
	// strangerAhead has, by instance, a stranger that was active more recently than this director.
	strangerAhead map[string]netip.Addr
}

// contest is the attempt of an instance, or of a whole sync group, to take one vacancy. A change of a claim begins a new one.
type contest struct {
	// members is sorted, and each has a claim.
	members []string
	claims  map[string]spec.ElectionClaim
	round   uint64
	began   time.Time
	// nextPoll is when to read the partners that keep it from being settled.
	nextPoll time.Time
	settled  bool
	// chosen has the addresses of the backup for which the predecessor has resigned, if it has named one.
	chosen []netip.Addr
}

// New returns an Arbiter that does nothing before Run.
func New(c Config) *Arbiter {
	return &Arbiter{Config: c, wake: make(chan struct{}, 1), responses: make(chan response), partners: map[string]*partner{}}
}

// Trigger signals that a claim or an active router has changed. It does not block.
func (a *Arbiter) Trigger() { goroutine.Wake(a.wake) }

// Run works until the context is done.
func (a *Arbiter) Run(ctx context.Context) error {
	defer a.requests.Wait()

	for {
		a.runRound(ctx)

		select {
		case <-ctx.Done():
			return nil
		case <-a.wake:
		case <-a.nextRound():
		case r := <-a.responses:
			a.record(r)
		}
	}
}

func (a *Arbiter) runRound(ctx context.Context) {
	own, _ := a.Own(ctx) // an engine that is not running has no claims
	a.round++
	a.updatePartners()
	a.updateStrangersAhead(own)
	a.updateContests(own)

	for _, c := range a.contests {
		if !c.settled {
			a.settle(ctx, own, c)
		}
	}

	a.identify(ctx, own)
}

// nextRound returns a timer, or nil if only an event calls for another round.
func (a *Arbiter) nextRound() <-chan time.Time {
	var waits []time.Duration
	if len(a.strangers) > 0 {
		waits = append(waits, identifyInterval)
	}
	for _, c := range a.contests {
		if !c.settled {
			waits = append(waits, time.Until(c.nextPoll))
		}
	}

	if len(waits) == 0 {
		return nil
	}
	return time.After(slices.Min(waits))
}

func (a *Arbiter) updateContests(own spec.Election) {
	contests := map[string]*contest{}
	for _, members := range groupsOf(own) {
		if slices.ContainsFunc(members, func(name string) bool { return !own.Instances[name].Claim.Exists() }) {
			continue
		}

		claims := map[string]spec.ElectionClaim{}
		for _, name := range members {
			claims[name] = own.Instances[name].Claim
		}

		c := a.contests[members[0]]
		if c == nil || !maps.Equal(c.claims, claims) {
			c = &contest{members: members, claims: claims, round: a.round, began: time.Now()}
		}
		contests[members[0]] = c
	}

	a.contests = contests
}

// groupsOf returns the sorted names of the instances that move together.
func groupsOf(own spec.Election) (all [][]string) {
	syncGroups := map[string][]string{}
	for _, name := range slices.Sorted(maps.Keys(own.Instances)) {
		if group := own.Instances[name].SyncGroup; group != "" {
			syncGroups[group] = append(syncGroups[group], name)
		} else {
			all = append(all, []string{name})
		}
	}
	return slices.AppendSeq(all, maps.Values(syncGroups))
}

// settle passes the verdict on a contest to the engine, or reads the partners that it still depends on.
func (a *Arbiter) settle(ctx context.Context, own spec.Election, c *contest) {
	if a.awaitsChoice(own, c) {
		a.poll(ctx, c, slices.Collect(maps.Keys(a.partners)))
		return
	}

	worst := succeed
	if a.involvesStrangers(c) {
		worst = leaveToTimer
	}

	var undecided []string
	for name, p := range a.partners {
		v := p.judge(own, c)
		if v == readAgain {
			undecided = append(undecided, name)
		}
		worst = max(worst, v)
	}

	c.settled = worst != readAgain
	switch worst {
	case succeed:
		a.Succeed(c.claims)
	case giveWay:
		a.GiveWay(c.claims)
	case doubtSilence:
		a.DoubtSilence(c.claims)
	case readAgain:
		a.poll(ctx, c, undecided)
	case leaveToTimer:
	}
}

// awaitsChoice learns which of several backups a resigning predecessor has chosen, and reports whether that one has yet to
// respond. It has compared more facts than a claim has, such as the real servers.
func (a *Arbiter) awaitsChoice(own spec.Election, c *contest) bool {
	claim := c.claims[c.members[0]]
	if claim.Cause != spec.VacancyResigned || len(a.partners) < 2 || c.chosen != nil {
		return false
	}

	for _, p := range a.partners {
		if !p.sources[claim.Predecessor] {
			continue
		}
		if p.round < c.round {
			return time.Since(c.began) < predecessorTimeout
		}

		for _, name := range c.members {
			theirs, _ := own.Counterpart(name, p.election)
			c.chosen = append(c.chosen, theirs.Successor...)
		}
	}
	return false
}

// involvesStrangers reports whether the election evidently has routers that are not partners, and that only the timers order.
// A drop is exempt, because its timer never left them time.
func (a *Arbiter) involvesStrangers(c *contest) bool {
	for name, claim := range c.claims {
		if claim.Cause == spec.VacancyDropped {
			continue
		}

		followsStranger := claim.Predecessor.IsValid() && !a.isPartner(claim.Predecessor)
		sendsToStranger := a.UnicastPeers(name) > len(a.partners)
		if followsStranger || sendsToStranger || a.strangerAhead[name].IsValid() {
			return true
		}
	}
	return len(a.partners) == 0
}

func (a *Arbiter) poll(ctx context.Context, c *contest, partners []string) {
	if time.Now().Before(c.nextPoll) {
		return
	}

	c.nextPoll = time.Now().Add(max(minPoll, time.Since(c.began)/4))
	for _, name := range partners {
		a.read(ctx, name)
	}
}
