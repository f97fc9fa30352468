package moves

import (
	"cmp"
	"context"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	// pickupTimeout is how long the two sides of a move look for each other.
	pickupTimeout = 3 * time.Second
	// silenceTimeout is how long a former holder waits for a successor that has begun to confirm, and no longer responds.
	silenceTimeout = 10 * time.Second
)

// Departure is the former holder's side of a move. Its baseline is published until done is closed, which makes result valid.
type Departure struct {
	group    []string
	baseline spec.MoveBaseline
	caveat   string
	// returned means that this director has become active again, and abandoned that the VIPs never left.
	returned, abandoned atomic.Bool

	done   chan struct{}
	result spec.Move
}

// Depart announces the failover of an instance. For one that is not active, it returns the departure in progress, so that a
// repeated request gets the same result, or else nil. A caveat is added to the detail of a result that is no failure.
func (c *Confirmer) Depart(instance, caveat string) *Departure {
	if c.config.State(instance) == spec.InstanceActive {
		return c.depart(instance, caveat)
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	return c.departures[instance]
}

// Abandon ends a departure whose failover did not take place. The receiver may be nil.
func (d *Departure) Abandon() {
	if d != nil {
		d.abandoned.Store(true)
	}
}

// Await returns the result, or the zero value if the context is done first. The receiver may be nil.
func (d *Departure) Await(ctx context.Context) spec.Move {
	if d == nil {
		return spec.Move{}
	}

	select {
	case <-d.done:
		return d.result
	case <-ctx.Done():
		return spec.Move{}
	}
}

func (d *Departure) isOpen() bool { return d != nil && !d.returned.Load() && !d.abandoned.Load() }

// Baseline returns what the successor of an instance has to serve, or nil.
func (c *Confirmer) Baseline(instance string) *spec.MoveBaseline {
	c.mu.Lock()
	defer c.mu.Unlock()

	if d := c.departures[instance]; d.isOpen() && len(d.baseline.Endpoints) > 0 {
		return &d.baseline
	}
	return nil
}

func (c *Confirmer) depart(instance, caveat string) *Departure {
	d := &Departure{group: c.config.Running().GroupOf(instance), caveat: caveat, done: make(chan struct{})}
	d.baseline = spec.MoveBaseline{Began: time.Now().Round(0), Endpoints: c.served(d.group)}

	c.mu.Lock()
	if begun := c.departures[instance]; begun.isOpen() {
		c.mu.Unlock()
		return begun
	}
	for _, name := range d.group {
		c.departures[name] = d
	}
	c.mu.Unlock()

	c.report(d.group, spec.Move{Phase: spec.MoveConfirming, Began: d.baseline.Began})
	c.post(func(ctx context.Context) {
		c.workers.Go(func() { c.finish(d, c.follow(ctx, d)) })
	})
	return d
}

// served returns the endpoints of a baseline. It has none if this director is failing, because the move may end an outage.
func (c *Confirmer) served(group []string) (endpoints []netip.AddrPort) {
	for _, name := range group {
		if c.config.LocalService(name).Verdict == spec.VerdictNo {
			return nil
		}
		endpoints = append(endpoints, c.config.Working(name)...)
	}

	slices.SortFunc(endpoints, netip.AddrPort.Compare)
	return endpoints[:min(len(endpoints), spec.MaxWitnessEndpoints)]
}

// follow reads the partners until one of them has the result, or the VIPs are back.
func (c *Confirmer) follow(ctx context.Context, d *Departure) spec.Move {
	if len(d.baseline.Endpoints) == 0 {
		return unconfirmed("no port was known to work before the move")
	}
	if len(c.config.Partners()) == 0 {
		return unconfirmed("this director knows no other one that could report the result")
	}

	began := time.Now()
	deadline := began.Add(pickupTimeout)
	var evidence string
	var returned time.Time

	for time.Since(deadline) < c.elections.delay() && pause(ctx, began) {
		if d.abandoned.Load() {
			return unconfirmed("no director took over")
		}

		// With a long advertisement interval, the takeover itself takes a while.
		if c.config.State(d.group[0]) == spec.InstanceInitialize {
			deadline = time.Now().Add(pickupTimeout)
		}

		for _, successor := range c.elections.since(ctx, began, d.group[0]) {
			switch m := successor.Move; {
			case !m.Began.Equal(d.baseline.Began):
				// That director has no part in this move.
			case m.Phase == spec.MoveConfirming:
				deadline = time.Now().Add(silenceTimeout)
			case m.Phase == spec.MoveUndone:
				// A third director may be next, so the baseline stays until the VIPs are back.
				evidence = m.Detail
			case m.Phase == spec.MoveConfirmed, successor.State == spec.InstanceActive:
				return m
			}
		}

		// The VIPs may be back before the successor's evidence has been read.
		if d.returned.Load() {
			returned = cmp.Or(returned, time.Now())
			deadline = returned.Add(time.Second)
			if evidence != "" {
				break
			}
		}
	}

	if evidence == "" && !d.returned.Load() {
		return unconfirmed("the successor reports no result: it runs other software or an older agent, or an API is unreachable")
	}
	return spec.Move{Phase: spec.MoveUndone, Detail: cmp.Or(evidence, "the successor lost the VIPs again before it served them")}
}

func (c *Confirmer) finish(d *Departure, result spec.Move) {
	result.Began = d.baseline.Began
	if d.caveat != "" && !result.Failed() {
		result.Detail = strings.TrimPrefix(result.Detail+"; WARNING: "+d.caveat, "; ")
	}
	c.report(d.group, result)

	c.mu.Lock()
	maps.DeleteFunc(c.departures, func(_ string, other *Departure) bool { return other == d })
	c.mu.Unlock()

	d.result = result
	close(d.done)
}

func unconfirmed(why string) spec.Move { return spec.Move{Phase: spec.MoveUnconfirmed, Detail: why} }
