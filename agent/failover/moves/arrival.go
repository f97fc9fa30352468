package moves

import (
	"context"
	"log/slog"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// settleTime lets the hooks start and the former holder release the VIPs, so that it does not respond to the probes.
const settleTime = 200 * time.Millisecond

// arrival is the successor's side of a move. It ends when an instance of the group ceases to be active.
type arrival struct {
	group []string
	began time.Time
	ended atomic.Bool
	// formerClients may be left from an earlier term of this director. Only the goroutine of the arrival uses it.
	formerClients clientsByEndpoint
}

// arrive handles an instance that has become active.
func (p *Probation) arrive(ctx context.Context, instance string) {
	a := &arrival{group: p.config.Running().GroupOf(instance), began: time.Now()}

	p.mu.Lock()
	defer p.mu.Unlock()

	if d := p.departures[instance]; d != nil {
		d.returned.Store(true)
	}
	if p.arrivals[instance] != nil {
		return
	}

	for _, name := range a.group {
		p.arrivals[name] = a
	}
	p.workers.Go(func() {
		p.assess(ctx, a)
		p.end(a)
	})
}

func (p *Probation) endArrival(instance string) {
	p.mu.Lock()
	a := p.arrivals[instance]
	p.mu.Unlock()

	if a != nil {
		p.end(a)
	}
}

func (p *Probation) end(a *arrival) {
	a.ended.Store(true)

	p.mu.Lock()
	defer p.mu.Unlock()
	maps.DeleteFunc(p.arrivals, func(_ string, other *arrival) bool { return other == a })
}

// assess judges a takeover. One from a failed director has no baseline, and so is never undone.
func (p *Probation) assess(ctx context.Context, a *arrival) {
	baseline := p.findBaseline(ctx, a)
	if baseline == nil {
		return
	}
	p.report(a.group, spec.Move{Phase: spec.MoveConfirming, Began: baseline.Began})

	a.formerClients = p.clients.get(ctx, baseline.Endpoints)
	p.awaitHooks(ctx, a)
	result := p.judge(ctx, a, baseline.Endpoints)
	result.Began = baseline.Began
	if result.Failed() {
		result = p.undo(ctx, a, result)
	}
	p.report(a.group, result)
}

// findBaseline polls, because a preempted director publishes its baseline only after the takeover.
func (p *Probation) findBaseline(ctx context.Context, a *arrival) *spec.MoveBaseline {
	vips := p.config.Running().VRRPInstances[a.group[0]].VIPs()

	for time.Since(a.began) < pickupTimeout+p.elections.delay() && pause(ctx, a.began) && !a.ended.Load() {
		for _, partner := range p.elections.since(ctx, a.began, a.group[0]) {
			if partner.Baseline != nil && spec.SameVirtualRouter(vips, partner.Addresses()) {
				return partner.Baseline
			}
		}
	}
	return nil
}

// awaitHooks returns when each hook has made one attempt. Their timeouts and the grace for a restart bound the wait.
func (p *Probation) awaitHooks(ctx context.Context, a *arrival) {
	isBusy := func(instance string) bool { return p.config.HooksBusy(spec.KindVRRPInstance.Named(instance)) }

	running := goroutine.Sleep(ctx, time.Until(a.began.Add(settleTime)))
	for running && !a.ended.Load() && slices.ContainsFunc(a.group, isBusy) {
		running = goroutine.Sleep(ctx, minPoll)
	}
}

// undo gives the VIPs up if another director can serve them, and returns the final result of a failed move.
func (p *Probation) undo(ctx context.Context, a *arrival, failed spec.Move) spec.Move {
	instance, evidence := a.group[0], failed.Detail
	failed.Detail = "director " + p.config.Name + " did not serve: " + evidence
	keep := func(why string) spec.Move {
		failed.Detail += "; it keeps the VIPs, because " + why
		p.config.Log.Error("cannot undo a failed takeover", spec.LogAttrs(spec.KindVRRPInstance, instance, "")[0], slog.String("reason", failed.Detail))
		return failed
	}

	// A second undo could go back and forth. The ranking moves the VIPs of a demoted director, with its damping.
	if p.FailedTakeover(instance) != "" {
		return keep("a move to it has been undone before")
	}

	obstacle := p.obstacles.get(ctx, []string{instance})[instance]
	switch {
	case a.ended.Load(), ctx.Err() != nil:
		return spec.Move{Phase: spec.MoveUndone, Began: failed.Began, Detail: failed.Detail}
	case obstacle != "":
		return keep(obstacle)
	}

	// The demotion comes first, or this director could preempt again.
	p.demote(a.group, evidence)
	if err := p.config.Yield(ctx, instance, evidence); err != nil {
		return keep(err.Error())
	}

	for _, name := range a.group {
		p.config.Publish(spec.Event{Type: spec.EventMoveUndone, Kind: spec.KindVRRPInstance, Name: name, Reason: evidence})
	}
	failed.Phase = spec.MoveUndone
	return failed
}
