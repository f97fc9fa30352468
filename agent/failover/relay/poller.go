package relay

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/evidence/peers"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	// minGap is the time between two reads of a partner, however many prompts arrive. It is the shortest advert interval.
	minGap = 10 * time.Millisecond
	// Reads that relay no active partner slow down to this fraction of the time that they have gone on, up to maxBackoff.
	// That bounds how long two holders remain after a partition has healed for everything except adverts.
	backoffShare = 10
	maxBackoff   = 5 * time.Second
	// minTimeout allows for a TLS handshake and a retransmission, even if the advert interval does not.
	minTimeout = time.Second
	// successorReads is how often per interval a router that has resigned looks for its successor. It cannot count on a
	// prompt, because the successor may be unable to read this director.
	successorReads = 8
)

// poller reads one partner after each signal, and again for as long as a question stays open. Its reads never overlap, so
// the state machines get the partner's states in order.
type poller struct {
	Config
	signals
	partner string
	budget  promptBudget
	paths   ipPaths
	// lacksEndpoint is that of the Relay.
	lacksEndpoint *atomic.Bool
}

// outcome is the result of one read.
type outcome struct {
	// again is the time until the next read, or 0 if no question is open.
	again time.Duration
	// relayed is set if the read has stood in for an active partner's advert.
	relayed bool
}

func (o *outcome) repeatWithin(d time.Duration) {
	if o.again == 0 || d < o.again {
		o.again = d
	}
}

func (p *poller) run(ctx context.Context) {
	defer p.paths.learning.Wait()

	// due is the time of the next read, or zero. The backoff counts from lastNews.
	var due, lastNews time.Time

	for {
		var repeat <-chan time.Time
		if !due.IsZero() {
			repeat = time.After(time.Until(due))
		}

		// A prompt stays pending while the budget is spent. This director's own doubts never wait for it.
		prompts := p.prompts
		var refilled <-chan time.Time
		if wait := time.Until(p.budget.next); wait > 0 {
			prompts, refilled = nil, time.After(wait)
		}

		prompted := false
		select {
		case <-ctx.Done():
			return
		case <-p.doubts:
			lastNews = time.Now()
		case <-refilled:
			continue
		case <-prompts:
			prompted = true
		case <-repeat:
		}

		began := time.Now()
		result := p.read(ctx, prompted)
		if result.relayed || due.IsZero() {
			lastNews = began
		}

		// A prompted read never postpones the next regular one, because only that prompts the partner.
		next := began.Add(max(result.again, min(began.Sub(lastNews)/backoffShare, maxBackoff)))
		switch {
		case result.again == 0:
			due = time.Time{}
		case !prompted, due.IsZero(), next.Before(due):
			due = next
		}

		goroutine.Sleep(ctx, minGap-time.Since(began))
	}
}

// read reads the partner once, and relays what it reports.
func (p *poller) read(ctx context.Context, prompted bool) (result outcome) {
	own, err := p.Engine.Election(ctx)
	if prompted {
		p.budget.spend(time.Now(), shortestInterval(own))
	}

	_, isPartner := p.Partners.Known()[p.partner]
	if err != nil || !isPartner || len(own.Instances) == 0 {
		return outcome{}
	}

	// After two intervals, there is still time for one attempt on a new connection.
	timeout := max(2*shortestInterval(own), minTimeout)
	limited, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	// The API may hang, so this does not wait for it.
	occupied := make(chan bool, 1)
	go func() { occupied <- p.keepUnfitOut(limited, own, 2*timeout) }()

	requested := time.Now()
	theirs, err := p.Partners.Election(limited, p.partner, !prompted)

	inactive, active := map[string]spec.ElectionState{}, holdings{}
	for name, here := range own.Instances {
		// A lack of access usually lasts until an operator acts. It may also be a moment in the rotation of a credential, so
		// a backup keeps trying before it takes over.
		if errors.Is(err, peers.ErrNoAccess) && !here.WouldTakeOver {
			continue
		}

		isActive := here.State == spec.InstanceActive

		// A partner that cannot be read may be active too.
		mayHaveRival := isActive && err != nil
		switch {
		case here.AwaitsSuccessor:
			result.repeatWithin(here.Interval.Std() / successorReads)
		case here.AdvertOverdue, mayHaveRival:
			result.repeatWithin(here.Interval.Std())
		}

		there, found := own.Counterpart(name, theirs)
		if err != nil || !found {
			continue
		}
		p.learnPath(ctx, name, here, there)

		switch {
		case there.State != spec.InstanceActive:
			inactive[name] = there
		case isActive, here.AdvertOverdue:
			active.add(name, here, there)
			result.repeatWithin(max(there.Interval.Std(), minGap))
		}
	}

	p.Engine.Relay(requested, inactive)
	relayed := p.relayHoldings(ctx, requested, active, result.again)
	result.relayed = <-occupied || relayed
	return result
}

func shortestInterval(e spec.Election) (shortest time.Duration) {
	for _, s := range e.Instances {
		if shortest == 0 || s.Interval.Std() < shortest {
			shortest = s.Interval.Std()
		}
	}
	return shortest
}
