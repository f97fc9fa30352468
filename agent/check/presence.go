package check

import (
	"context"
	"maps"
	"net/netip"

	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Presence reports which virtual addresses are active here.
type Presence interface {
	// Inactive returns the virtual addresses of this director that are not active here. It may call the Checker.
	Inactive() map[netip.Addr]bool
}

// Trigger signals that virtual addresses may have moved. It does not block.
func (c *Checker) Trigger() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.presenceStale = true
	goroutine.Wake(c.presenceChanged)
}

// recordPresence records whether one of these virtual servers, or any if there are none, has a check that runs only while an
// address is active here.
func (c *Checker) recordPresence(d spec.Desired, virtualServers []string) {
	if len(virtualServers) > 0 {
		d = d.Of(virtualServers...)
	}

	onlyWhenActive := func(check *spec.HealthCheck) bool { return check != nil && check.OnlyWhenActive }
	matters := false
	for _, v := range d.VirtualServers {
		matters = matters || onlyWhenActive(v.HealthCheck)
	}
	for _, server := range d.RealServers.All() {
		matters = matters || onlyWhenActive(server.HealthCheck)
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	c.presenceMatters = c.presenceMatters || matters
}

// followPresence updates the checks when addresses move, until ctx is done. It runs in its own goroutine, because Presence
// may be slow and checks must not wait for it.
func (c *Checker) followPresence(ctx context.Context) {
	for {
		c.updatePresence()
		select {
		case <-ctx.Done():
			return
		case <-c.presenceChanged:
		}
	}
}

// updatePresence starts the checks of services that have become active here, and pauses those of others. Only one
// update runs at a time, so that the latest state counts.
func (c *Checker) updatePresence() {
	c.presenceUpdate <- struct{}{}
	defer func() { <-c.presenceUpdate }()

	c.mu.Lock()
	moved := c.presenceStale && c.presenceMatters
	if moved {
		c.presenceStale = false
	}
	c.mu.Unlock()
	if !moved {
		return
	}

	// Do not hold the lock: the call may wait for a goroutine that is calling the Checker.
	inactive := c.presence.Inactive()

	var changes healthChanges
	c.mu.Lock()
	if !maps.Equal(inactive, c.inactiveAddresses) {
		c.inactiveAddresses = inactive
		for _, t := range c.servers.All() {
			c.pauseOrResume(t, &changes)
		}
		c.wake()
	}
	c.mu.Unlock()

	changes.notify(c)
}

// pauseOrResume pauses or resumes the checks of a server.
func (c *Checker) pauseOrResume(t *target, changes *healthChanges) {
	if t.want == nil || !t.want.activeAddress.IsValid() {
		return
	}
	shouldPause := c.inactiveAddresses[t.want.activeAddress]
	if t.paused == shouldPause {
		return
	}

	before := t.health()
	if t.paused {
		t.resume()
		c.startChecks(t)
	} else {
		c.stopChecks(t)
		t.pause()
	}

	if t.health() != before {
		changes.add(t.id)
	}
}
