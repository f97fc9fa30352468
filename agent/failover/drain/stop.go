package drain

import "time"

// Stop ends all drains, because nothing would supervise them. VIPs that leave afterward have their connections reset. It is
// not called in a handover, after which the next agent continues.
func (c *Coordinator) Stop() { c.stop(false) }

// Suspend is Stop for an agent that is known to restart. Drains begin and continue as usual, and the next agent resumes them
// if it starts within a lease after the end of Run.
func (c *Coordinator) Suspend() { c.stop(true) }

func (c *Coordinator) stop(restarting bool) {
	if c.config.Kernel == nil {
		return
	}

	defer c.save()

	c.mu.Lock()
	defer c.mu.Unlock()

	c.stopping, c.restarting = true, restarting
	for _, r := range c.routers {
		// A holder passes packets on until its VIPs leave, because they may return to the director that drains.
		if !r.holds && c.abandons(r) {
			c.dismantle(r, reasonStopping)
		}
	}
}

// abandons reports whether no agent would supervise a drain of the router.
func (c *Coordinator) abandons(r *router) bool {
	isResumed := c.restarting && r.drains()
	return c.stopping && !isResumed
}

// leaveToNextAgent gives a restart a whole lease, and records the drains that have only just begun.
func (c *Coordinator) leaveToNextAgent() {
	c.mu.Lock()
	if !c.restarting {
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
