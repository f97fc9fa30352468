package drain

import (
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/detour"
	"github.com/lvs-director/terraform-provider-lvs/internal/sets"
)

// A director's own connections to a VIP on another host are stranded when it acquires that VIP. Both hosts close their ends
// after the takeover. Doing so before it would delay it, and the clients would reconnect to the former holder.

// resetStrandedClients closes the successor's ends, for all routers together. It does not hold mu meanwhile.
func (c *Coordinator) resetStrandedClients() {
	began := time.Now()
	vips, except := c.arrivingVIPs()
	if len(vips) == 0 {
		return
	}

	count, absent, err := c.config.Kernel.ResetStranded(vips, append(except, c.markedPorts()...)...)
	if err != nil {
		c.config.Log.Warn("cannot reset this host's connections to the former holder; their clients may hang", "error", err)
	}
	if count > 0 {
		c.config.Log.Info("reset this host's connections to the former holder", "connections", count)
	}

	c.mu.Lock()
	defer c.mu.Unlock()

	for _, r := range c.routers {
		// A VIP on an interface that is down may never arrive.
		isDone := func(vip detour.VIP) bool {
			return slices.Contains(vips, vip) && (!slices.Contains(absent, vip) || r.age() >= comebackTime)
		}
		if !r.moved.After(began) {
			r.arriving = slices.DeleteFunc(r.arriving, isDone)
		}
	}
}

func (c *Coordinator) arrivingVIPs() (vips []detour.VIP, balanced []detour.Ports) {
	c.mu.Lock()
	defer c.mu.Unlock()

	for _, r := range c.routers {
		if len(r.arriving) > 0 {
			vips, balanced = append(vips, r.arriving...), append(balanced, c.balancedPorts(r)...)
		}
	}
	return vips, balanced
}

// resetStrandedServers closes the former holder's ends, which would prolong its drain until the timeout. It is repeated,
// because a successor reports the VIPs a moment before it has them, and they may move again.
func (c *Coordinator) resetStrandedServers(r *router, v view) {
	holder, _ := v.holder()
	isServing := !r.kept.IsZero() && r.drain.obstacle == "" && r.status.Connections > 0
	if !isServing || !holder.drain.Holds || len(holder.drain.Addresses) == 0 {
		return
	}

	// Both hosts may have the same address, such as that of a bridge for containers.
	own := c.config.Addresses()
	clients := sets.Difference(holder.drain.Addresses, own)

	// What fails remains for the reset at the timeout, which reports why.
	count, _ := c.config.Kernel.ResetFrom(clients, c.unsharedVIPs(r), c.balancedPorts(r)...)
	if count > 0 {
		r.resets += uint64(count)
		r.drain.stranded += count
		c.config.Log.Info("reset the successor's own connections, which cannot drain", "instance", r.name, "connections", count)
	}
}
