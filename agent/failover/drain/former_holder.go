package drain

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/detour"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const reasonStopping = "the agent is stopping"

// drain lasts from the release of the VIPs until their connections have finished or are reset, or the VIPs return.
//
// A drain with an obstacle serves nobody. It only postpones the reset while the VIPs may come right back, which the
// connections would survive. The VIPs are not kept during that wait.
type drain struct {
	// obstacle is why this director must not serve the connections. It is never cleared.
	obstacle string
	// confirmed is set once a partner has been seen to pass packets on to this director.
	confirmed bool
	// vacant means that no director has been found to hold the VIPs, although a move has had its time.
	vacant bool
	// successorFails means that the holder's service fails, whereas this director's works.
	successorFails bool
	// objected is when the present run of objections began, or zero.
	objected time.Time
	// awaitsReturn means that the VIPs have left for a failure, and come back to their connections if that is short. hasFailed is set
	// once this director has been seen in fault or at a lowered priority.
	awaitsReturn, hasFailed bool
	// stalled counts while the service fails and a successor serves, and erred while it also responds with errors.
	stalled, erred streak
	delivery       delivery
	// stranded counts the connections from successors that were reset.
	stranded int
}

// Releasing is called before the VIPs are removed. When it returns, Status describes this move.
func (c *Coordinator) Releasing(m Move) {
	c.mu.Lock()
	defer c.mu.Unlock()

	r := c.routers[m.Router]
	if r == nil {
		return
	}
	r.holds, r.moved, r.peer = false, time.Now(), m.Peer
	r.marked, r.arriving = nil, nil
	defer c.noteMove(r)

	if c.abandons(r) {
		// Without a successor the agent may only be restarting, which the connections survive.
		if r.enabled && m.Peer.IsValid() {
			c.beginDrain(r)
		}
		c.dismantle(r, reasonStopping)
		return
	}
	if !r.enabled {
		return
	}

	c.beginDrain(r)
	failure := c.findObstacle(r)
	hopeless := r.drain.obstacle != "" && m.Requested
	if failure.Demoted || hopeless {
		c.reset(r, spec.VIPDrainAborted, r.drain.obstacle)
	} else if err := c.keep(r); err != nil {
		c.reset(r, spec.VIPDrainAborted, err.Error())
	}
}

func (c *Coordinator) beginDrain(r *router) {
	r.drain = &drain{}
	r.status = spec.VIPDrain{Phase: spec.VIPDraining, Since: r.moved.Round(0), Deadline: r.moved.Add(r.timeout).Round(0)}
	c.publish(r, spec.EventVIPDrainBegun, "")
}

// findObstacle updates the obstacle of a drain, and returns the present failure.
func (c *Coordinator) findObstacle(r *router) Failure {
	failure := c.config.Failure(r.name)
	if !failure.Stalled {
		r.drain.obstacle = cmp.Or(r.drain.obstacle, failure.Reason)
	}
	if r.timeout == 0 {
		r.drain.obstacle = cmp.Or(r.drain.obstacle, failure.Reason, "drain_timeout is 0s")
	}
	return failure
}

func (c *Coordinator) superviseDrain(r *router, v view) {
	d := r.drain
	if d == nil {
		// By now, VIPs that have returned are on their interfaces.
		if r.age() >= announceTime {
			c.release(r)
		}
		return
	}

	failure := c.findObstacle(r)
	if err := c.renewDrain(r, v); err != nil {
		c.reset(r, spec.VIPDrainAborted, err.Error())
		return
	}

	holder, hasHolder := v.holder()
	d.vacant = !hasHolder && !v.hearsSuccessor() && r.age() >= settleTime
	d.successorFails = holder.drain.ServiceFails && failure.Reason == ""
	d.expectReturn(v, c.config.ReturnPriority(r.name), r.status.Connections)
	r.status.Successor = cmp.Or(holder.director, r.status.Successor)
	r.status.Deadline = r.moved.Add(r.timeout).Round(0)
	abort := cmp.Or(d.judge(v, r.moved), d.judgeStall(v, failure))
	expired := r.hasExpired(v, failure)

	// Only the reset waits for the return. The address leaves as soon as it would have after that reset.
	neighborsKnowSuccessor := r.kept.Sub(r.moved) >= announceTime
	mustLeave := neighborsKnowSuccessor || d.awaitsReturn && holder.drain.Holds

	switch {
	case failure.Demoted:
		c.reset(r, spec.VIPDrainAborted, d.obstacle)
	case abort != "":
		c.reset(r, spec.VIPDrainAborted, abort)
	case r.status.Connections == 0 && neighborsKnowSuccessor:
		c.finish(r, spec.VIPDrain{Phase: spec.VIPDrained}, "no connection is left")
	case expired && d.obstacle != "":
		c.reset(r, spec.VIPDrainAborted, d.obstacle)
	case expired:
		c.reset(r, spec.VIPDrainTimedOut, "")
	case d.obstacle != "" && mustLeave:
		c.release(r)
	}
}

// expectReturn updates awaitsReturn. The priority of a successor that cannot be read is unknown, but a director that has never failed
// was simply outranked.
func (d *drain) expectReturn(v view, priority, connections int) {
	isWeakened := v.own.State == spec.InstanceBackup && int(v.own.Priority) < priority
	d.hasFailed = d.hasFailed || isWeakened || v.own.State == spec.InstanceFault

	wouldPreempt := d.hasFailed && priority > 0
	if holder, found := v.holder(); found {
		wouldPreempt = priority > int(holder.Priority)
	}
	d.awaitsReturn = wouldPreempt && connections > 0
}

// hasExpired reports whether the connections of a drain have had their time.
func (r *router) hasExpired(v view, failure Failure) bool {
	if r.drain.confirmed {
		return r.age() >= r.timeout
	}

	// Without a successor the clients have nowhere to reconnect, and their connections survive if the VIPs return.
	_, hasHolder := v.holder()
	resetHelps := hasHolder || v.hearsSuccessor() || failure.Stopped

	patience := comebackTime
	if r.drain.awaitsReturn {
		patience = MaxStall
	}
	return resetHelps && r.age() >= max(r.timeout, patience)
}

// renewDrain extends the lease of the kept VIPs, and measures their traffic.
func (c *Coordinator) renewDrain(r *router, v view) error {
	if r.kept.IsZero() {
		return nil
	}

	_, received, err := c.config.Kernel.Packets(r.id.String())
	r.drain.delivery.observe(received, err)

	if time.Since(r.kept) < renewInterval {
		return nil
	}

	c.resetStrandedServers(r, v)
	return c.keep(r)
}

// keep makes the VIPs stay local for another lease, and counts their connections.
func (c *Coordinator) keep(r *router) error {
	r.kept = time.Now()
	if err := c.config.Kernel.Keep(r.id.String(), r.vips); err != nil {
		return fmt.Errorf("cannot keep the VIPs: %w", err)
	}

	open, err := c.config.Kernel.Count(r.id.String(), c.balancedPorts(r)...)
	if err != nil {
		return fmt.Errorf("cannot count the connections: %w", err)
	}
	r.status.Connections = open
	return nil
}

func (c *Coordinator) release(r *router) {
	if r.kept.IsZero() {
		return
	}

	r.kept = time.Time{}
	if err := c.config.Kernel.Release(r.id.String()); err != nil {
		c.config.Log.Warn("cannot remove the VIPs of a drain; they expire", "instance", r.name, "error", err)
	}
}

// reset ends a drain by resetting its remaining connections.
func (c *Coordinator) reset(r *router, phase spec.VIPDrainPhase, reason string) {
	// A reset reaches its client only from a local address, which a drain with an obstacle has given up.
	var keepErr error
	if r.drain.obstacle != "" && r.kept.IsZero() && r.status.Connections > 0 {
		keepErr = c.keep(r)
	}

	count, err := c.config.Kernel.Reset(c.unsharedVIPs(r), c.balancedPorts(r)...)
	r.resets += uint64(count)

	cause := cmp.Or(reason, "drain_timeout has passed")
	switch err = errors.Join(keepErr, err); {
	case err != nil:
		reason = fmt.Sprintf("%s, and clients may hang because the reset failed: %v", cause, err)
		c.config.Log.Warn("cannot reset the connections of a former holder", "instance", r.name, "error", err)
		c.finish(r, spec.VIPDrain{Phase: spec.VIPDrainAborted, Reset: count, Reason: reason}, reason)
	case count == 0:
		c.finish(r, spec.VIPDrain{Phase: spec.VIPDrained}, "no connection is left")
	default:
		c.config.Log.Warn("reset the connections of VIPs that have left", "instance", r.name, "connections", count, "reason", cause)
		c.finish(r, spec.VIPDrain{Phase: phase, Reset: count, Reason: reason}, fmt.Sprintf("%s (connections reset: %d)", cause, count))
	}
}

// unsharedVIPs omits the VIPs that are moving to another instance, and so stay on this director or may return to it.
func (c *Coordinator) unsharedVIPs(r *router) []detour.VIP {
	vips := slices.Clone(r.vips)
	for _, v := range c.instances {
		if idOf(v) != r.id {
			shared := v.VIPs()
			vips = slices.DeleteFunc(vips, func(vip detour.VIP) bool { return slices.Contains(shared, vip.Address) })
		}
	}
	return vips
}

func (c *Coordinator) finish(r *router, outcome spec.VIPDrain, summary string) {
	outcome.Successor, outcome.Since = r.status.Successor, time.Now().Round(0)
	outcome.Reset += r.drain.stranded
	r.status = outcome

	c.release(r)
	c.endDrain(r, summary)
}

func (c *Coordinator) endDrain(r *router, summary string) {
	r.drain = nil
	c.publish(r, spec.EventVIPDrainEnded, summary)
}

func (c *Coordinator) publish(r *router, what spec.EventType, reason string) {
	c.reports.update(r)
	c.config.Publish(spec.Event{Type: what, Kind: spec.KindVRRPInstance, Name: r.name, Reason: reason})
}
