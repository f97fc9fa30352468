package maintenance

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/backoff"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	surveyTimeout = 5 * time.Second
	// commandTime lets a command reach the other directors itself, so that their histories name its caller.
	commandTime = time.Second
)

var retries = backoff.Doubling{First: time.Second, Max: 30 * time.Second}

// Trigger has this director compared with all partners. It does not block.
func (c *Copier) Trigger() { goroutine.Wake(c.wake) }

// ServersChanged signals that a real server may have been deleted. It does not block.
func (c *Copier) ServersChanged() {
	if len(*c.decisions.Load()) > 0 {
		goroutine.Wake(c.serversChanged)
	}
}

// Run compares this director with each partner once after the start and after a Trigger, until the context is done.
func (c *Copier) Run(ctx context.Context) {
	uncompared := maps.Clone(c.Partners())
	var pause time.Duration
	retry := time.After(0)

	for {
		select {
		case <-ctx.Done():
			return
		case <-c.serversChanged:
			c.recordDeletions()
			continue
		case <-retry:
		case <-c.wake:
			goroutine.Sleep(ctx, commandTime)
			uncompared, pause = maps.Clone(c.Partners()), 0
		}

		c.recordDeletions()
		retry = nil
		if c.survey(ctx, uncompared); len(uncompared) > 0 {
			pause = retries.After(pause)
			retry = time.After(pause)
		}
	}
}

// survey removes the partners with which nothing is left to do.
func (c *Copier) survey(ctx context.Context, uncompared spec.Partners) {
	if len(uncompared) == 0 || len(c.Store.Desired().RealServers) == 0 {
		clear(uncompared)
		return
	}

	ctx, cancel := context.WithTimeout(ctx, surveyTimeout)
	defer cancel()

	others := c.Others(ctx)
	maps.DeleteFunc(uncompared, func(name, _ string) bool {
		theirs, isPartner := others[name]
		if theirs == nil {
			return !isPartner
		}

		if err := c.copyFrom(name, theirs); err != nil {
			c.Log.Warn("cannot copy the drains of another director; retrying", "from", name, "error", err)
			return false
		}
		return !c.isAheadOf(theirs) || c.Prompt(ctx, name) == nil
	})
}

// decisionOn returns what a partner has decided for all directors. At is zero if nothing.
func decisionOn(theirs *spec.Snapshot, key spec.ServerKey) (_ Decision, hasServer bool) {
	server, exists := theirs.VirtualServers[key.VirtualServer].RealServers[key.Address.String()]
	return Decision{Server: key.String(), Drained: server.Status.Drain != nil, At: server.Status.DrainDecided, ForAll: true}, exists
}

// copyFrom adopts a partner's newer decisions. That includes those which change nothing, so that the next one is later on any clock.
func (c *Copier) copyFrom(partner string, theirs *spec.Snapshot) error {
	c.deciding.Lock()
	defer c.deciding.Unlock()

	var adopted []Decision
	var changes []spec.Change
	_, err := c.Store.Update(func(d spec.Desired) ([]spec.Change, error) {
		adopted, changes = nil, nil
		for key := range d.RealServers.All() {
			decision, _ := decisionOn(theirs, key)
			if decision.At.IsZero() || !decision.At.After(c.last(d, key).At) {
				continue
			}

			change := spec.Change{Kind: spec.KindDrain, Key: key.String()}
			switch {
			case decision.Drained == inMaintenance(d, key):
			case !decision.Drained:
				changes = append(changes, change)
			case c.keepsAnotherServer(d, theirs, key.VirtualServer):
				change.Value = spec.Drain{Since: time.Now()}
				changes = append(changes, change)
			default:
				continue
			}
			adopted = append(adopted, decision)
		}
		return changes, nil
	})
	if err != nil || adopted == nil {
		return err
	}

	c.record(adopted...)
	c.Decided(false)
	for _, change := range changes {
		c.Log.Info("copied a missed request from another director", "from", partner, "real_server", change.Key, "drain", change.Value != nil)
	}
	return nil
}

// keepsAnotherServer reports whether a service has a server that works on a partner, and that this director will use too. Without one,
// a copied drain would stop the only director that still serves.
func (c *Copier) keepsAnotherServer(d spec.Desired, theirs *spec.Snapshot, service string) bool {
	for address, server := range d.RealServers[service] {
		key := spec.ServerKey{VirtualServer: service, Address: address}
		there := theirs.VirtualServers[service].RealServers[address.String()]
		worksThere := there.Status.Healthy && there.Status.Drain == nil && there.Spec.Weight > 0

		own := c.last(d, key)
		staysDrained := own.Drained && !there.Status.DrainDecided.After(own.At)
		if worksThere && server.Weight > 0 && !staysDrained {
			return true
		}
	}
	return false
}

// isAheadOf reports whether a partner differs from a decision for all directors, and shows no newer one.
func (c *Copier) isAheadOf(theirs *spec.Snapshot) bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(*c.decisions.Load())), func(own Decision) bool {
		key, _ := spec.ParseServerKey(own.Server) // an invalid key matches nothing
		other, hasServer := decisionOn(theirs, key)
		return own.ForAll && hasServer && other.Drained != own.Drained && own.At.After(other.At)
	})
}
