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
	// silenceTimeout is how long a former holder waits for a successor whose probation has begun, and that no longer responds.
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
func (p *Probation) Depart(instance, caveat string) *Departure {
	if p.config.State(instance) == spec.InstanceActive {
		return p.depart(instance, caveat)
	}

	p.mu.Lock()
	defer p.mu.Unlock()
	return p.departures[instance]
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
func (p *Probation) Baseline(instance string) *spec.MoveBaseline {
	p.mu.Lock()
	defer p.mu.Unlock()

	if d := p.departures[instance]; d.isOpen() && len(d.baseline.Endpoints) > 0 {
		return &d.baseline
	}
	return nil
}

func (p *Probation) depart(instance, caveat string) *Departure {
	d := &Departure{group: p.config.Running().GroupOf(instance), caveat: caveat, done: make(chan struct{})}
	d.baseline = spec.MoveBaseline{Began: time.Now().Round(0), Endpoints: p.served(d.group)}

	p.mu.Lock()
	if begun := p.departures[instance]; begun.isOpen() {
		p.mu.Unlock()
		return begun
	}
	for _, name := range d.group {
		p.departures[name] = d
	}
	p.mu.Unlock()

	p.report(d.group, spec.Move{Phase: spec.MoveConfirming, Began: d.baseline.Began})
	p.post(func(ctx context.Context) {
		p.workers.Go(func() { p.finish(d, p.follow(ctx, d)) })
	})
	return d
}

// served returns the endpoints of a baseline. It has none if this director is failing, because the move may end an outage.
func (p *Probation) served(group []string) (endpoints []netip.AddrPort) {
	for _, name := range group {
		if p.config.LocalService(name).Verdict == spec.VerdictNo {
			return nil
		}
		endpoints = append(endpoints, p.config.Working(name)...)
	}

	slices.SortFunc(endpoints, netip.AddrPort.Compare)
	return endpoints[:min(len(endpoints), spec.MaxWitnessEndpoints)]
}

// follow reads the partners until one of them has the result, or the VIPs are back.
func (p *Probation) follow(ctx context.Context, d *Departure) spec.Move {
	if len(d.baseline.Endpoints) == 0 {
		return unconfirmed("no port was known to work before the move")
	}
	if len(p.config.Partners()) == 0 {
		return unconfirmed("this director knows no other one that could report the result")
	}

	began := time.Now()
	deadline := began.Add(pickupTimeout)
	var evidence string
	var returned time.Time

	for time.Since(deadline) < p.elections.delay() && pause(ctx, began) {
		if d.abandoned.Load() {
			return unconfirmed("no director took over")
		}

		// With a long advertisement interval, the takeover itself takes a while.
		if p.config.State(d.group[0]) == spec.InstanceInitialize {
			deadline = time.Now().Add(pickupTimeout)
		}

		for _, successor := range p.elections.since(ctx, began, d.group[0]) {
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
		return unconfirmed("the successor reports no result: it runs other software, or an API is unreachable")
	}
	return spec.Move{Phase: spec.MoveUndone, Detail: cmp.Or(evidence, "the successor lost the VIPs again before it served them")}
}

func (p *Probation) finish(d *Departure, result spec.Move) {
	result.Began = d.baseline.Began
	if d.caveat != "" && !result.Failed() {
		result.Detail = strings.TrimPrefix(result.Detail+"; WARNING: "+d.caveat, "; ")
	}
	p.report(d.group, result)

	p.mu.Lock()
	maps.DeleteFunc(p.departures, func(_ string, other *Departure) bool { return other == d })
	p.mu.Unlock()

	d.result = result
	close(d.done)
}

func unconfirmed(why string) spec.Move { return spec.Move{Phase: spec.MoveUnconfirmed, Detail: why} }
