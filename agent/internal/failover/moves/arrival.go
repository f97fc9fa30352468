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
func (c *Confirmer) arrive(ctx context.Context, instance string) {
	a := &arrival{group: c.config.Running().GroupOf(instance), began: time.Now()}

	c.mu.Lock()
	defer c.mu.Unlock()

	if d := c.departures[instance]; d != nil {
		d.returned.Store(true)
	}
	if c.arrivals[instance] != nil {
		return
	}

	for _, name := range a.group {
		c.arrivals[name] = a
	}
	c.workers.Go(func() {
		c.confirm(ctx, a)
		c.end(a)
	})
}

func (c *Confirmer) endArrival(instance string) {
	c.mu.Lock()
	a := c.arrivals[instance]
	c.mu.Unlock()

	if a != nil {
		c.end(a)
	}
}

func (c *Confirmer) end(a *arrival) {
	a.ended.Store(true)

	c.mu.Lock()
	defer c.mu.Unlock()
	maps.DeleteFunc(c.arrivals, func(_ string, other *arrival) bool { return other == a })
}

// confirm judges a takeover. One from a failed director has no baseline, and so is never undone.
func (c *Confirmer) confirm(ctx context.Context, a *arrival) {
	baseline := c.findBaseline(ctx, a)
	if baseline == nil {
		return
	}
	c.report(a.group, spec.Move{Phase: spec.MoveConfirming, Began: baseline.Began})

	a.formerClients = c.clients.get(ctx, baseline.Endpoints)
	c.awaitHooks(ctx, a)
	result := c.judge(ctx, a, baseline.Endpoints)
	result.Began = baseline.Began
	if result.Failed() {
		result = c.undo(ctx, a, result)
	}
	c.report(a.group, result)
}

// findBaseline polls, because a preempted director publishes its baseline only after the takeover.
func (c *Confirmer) findBaseline(ctx context.Context, a *arrival) *spec.MoveBaseline {
	vips := c.config.Running().VRRPInstances[a.group[0]].VIPs()

	for time.Since(a.began) < pickupTimeout+c.elections.delay() && pause(ctx, a.began) && !a.ended.Load() {
		for _, partner := range c.elections.since(ctx, a.began, a.group[0]) {
			if partner.Baseline != nil && spec.SameVirtualRouter(vips, partner.Addresses()) {
				return partner.Baseline
			}
		}
	}
	return nil
}

// awaitHooks returns when each hook has made one attempt. Their timeouts and the grace for a restart bound the wait.
func (c *Confirmer) awaitHooks(ctx context.Context, a *arrival) {
	isBusy := func(instance string) bool { return c.config.HooksBusy(spec.KindVRRPInstance.Named(instance)) }

	running := goroutine.Sleep(ctx, time.Until(a.began.Add(settleTime)))
	for running && !a.ended.Load() && slices.ContainsFunc(a.group, isBusy) {
		running = goroutine.Sleep(ctx, minPoll)
	}
}

// undo gives the VIPs up if another director can serve them, and returns the final result of a failed move.
func (c *Confirmer) undo(ctx context.Context, a *arrival, failed spec.Move) spec.Move {
	instance, evidence := a.group[0], failed.Detail
	failed.Detail = "director " + c.config.Name + " did not serve: " + evidence
	keep := func(why string) spec.Move {
		failed.Detail += "; it keeps the VIPs, because " + why
		c.config.Log.Error("cannot undo a failed takeover", spec.LogAttrs(spec.KindVRRPInstance, instance, "")[0], slog.String("reason", failed.Detail))
		return failed
	}

	// A second undo could go back and forth. The ranking moves the VIPs of a demoted director, with its damping.
	if c.FailedTakeover(instance) != "" {
		return keep("a move to it has been undone before")
	}

	obstacle := c.obstacles.get(ctx, []string{instance})[instance]
	switch {
	case a.ended.Load(), ctx.Err() != nil:
		return spec.Move{Phase: spec.MoveUndone, Began: failed.Began, Detail: failed.Detail}
	case obstacle != "":
		return keep(obstacle)
	}

	// The demotion comes first, or this director could preempt again.
	c.demote(a.group, evidence)
	if err := c.config.Yield(ctx, instance, evidence); err != nil {
		return keep(err.Error())
	}

	for _, name := range a.group {
		c.config.Publish(spec.Event{Type: spec.EventMoveUndone, Kind: spec.KindVRRPInstance, Name: name, Reason: evidence})
	}
	failed.Phase = spec.MoveUndone
	return failed
}
