package drain

import (
	"context"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
)

// ending is how the agent ends. The zero value is one that keeps running.
type ending int

const (
	// stopping abandons all drains.
	stopping ending = iota + 1
	// finishing keeps those to a successor for a while.
	finishing
	// restarting keeps all for the next agent.
	restarting
)

// confirmTime is how long a stopping agent waits to see that its successor passes packets on. It is less than settleTime, after which
// the drain would reset its clients.
const confirmTime = 2 * time.Second

// Stop ends all drains, because nothing would supervise them. VIPs that leave afterward have their connections reset. It is
// not called in a handover, after which the next agent continues.
func (c *Coordinator) Stop() { c.end(stopping) }

// Finish is Stop for an agent that has the time to call AwaitConnections. Drains begin and continue if another router takes over.
func (c *Coordinator) Finish() { c.end(finishing) }

// Suspend is Stop for an agent that is known to restart. Drains begin and continue as usual, and the next agent resumes them
// if it starts within a lease after the end of Run.
func (c *Coordinator) Suspend() { c.end(restarting) }

func (c *Coordinator) end(how ending) {
	if c.config.Kernel == nil {
		return
	}

	defer c.save()

	c.mu.Lock()
	defer c.mu.Unlock()

	c.ending = how
	for _, r := range c.routers {
		// A holder passes packets on until its VIPs leave, because they may return to the director that drains.
		if !r.holds && c.abandons(r) {
			c.dismantle(r, reasonStopping)
		}
	}
}

// abandons reports whether no agent would supervise a drain of a router that has released its VIPs.
func (c *Coordinator) abandons(r *router) bool {
	switch c.ending {
	case finishing:
		hasSuccessor := r.peer.IsValid() || r.drain != nil
		return !r.drains() || !hasSuccessor
	case restarting:
		return !r.drains()
	}
	return c.ending == stopping
}

// Unfinished returns the number of connections that can still finish on this director. They are not worth waiting for while the
// successor serves no new clients, because the wait may delay a restart that brings the working service back.
func (c *Coordinator) Unfinished() (connections int) {
	c.mu.Lock()
	defer c.mu.Unlock()

	for _, r := range c.routers {
		d := r.drain
		if d == nil {
			continue
		}

		successorServes := !d.vacant && !d.successorFails
		getsPackets := d.confirmed || r.age() < confirmTime
		if d.obstacle == "" && successorServes && getsPackets {
			connections += r.status.Connections
		}
	}
	return connections
}

// AwaitConnections follows Finish. When no connection can finish anymore, or the context is done, it resets the remaining ones, except
// those of the instances that a next agent may resume.
func (c *Coordinator) AwaitConnections(ctx context.Context, mayBeResumed func(instance string) bool) {
	for c.Unfinished() > 0 {
		if !goroutine.Sleep(ctx, pollInterval) {
			break
		}
	}

	defer c.save()

	c.mu.Lock()
	defer c.mu.Unlock()

	for _, r := range c.routers {
		if hasConnections := r.drain != nil && r.status.Connections > 0; !hasConnections || !mayBeResumed(r.name) {
			c.dismantle(r, reasonStopping)
		}
	}
}

// leaveToNextAgent gives a restart a whole lease, and records the drains that have only just begun.
func (c *Coordinator) leaveToNextAgent() {
	c.mu.Lock()
	if c.ending != restarting && c.ending != finishing {
		c.mu.Unlock()
		return
	}

	for _, r := range c.routers {
		if r.forwarding != nil {
			r.forwarding.renewed = time.Time{}
			c.renewForwarding(r)
		}
		if r.drain != nil && !r.kept.IsZero() {
			_ = c.keep(r) // the next agent tries again, and reports a failure
		}
	}
	c.mu.Unlock()

	c.save()
}
