package drain

import (
	"cmp"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Ledger stores the drains in progress, for the agent that follows a handover or a crash.
type Ledger interface {
	Entries() ([]Record, error)
	// Set writes nothing if the records are the same.
	Set(...Record) error
}

// Record is a drain in progress. Forwarding needs none, because the next agent learns from its partners who drains.
type Record struct {
	Router   RouterID `json:"router"`
	Released int64    `json:"released_unix_ms"`
	Obstacle string   `json:"obstacle,omitempty"`
}

// Resume continues the drains of the previous agent. Call it after SetInstances, and before partners can read this director.
func (c *Coordinator) Resume() {
	records, err := c.config.Ledger.Entries()
	if err != nil {
		c.config.Log.Warn("cannot read the drains of the previous agent", "error", err)
	}

	c.mu.Lock()
	defer c.mu.Unlock()

	c.saved = records
	for _, record := range records {
		r := c.routers[record.Router]
		if r == nil || !r.enabled || !r.moved.IsZero() {
			continue
		}

		// The wall clock may have been set back.
		r.moved = time.Now().Add(-max(0, time.Since(time.UnixMilli(record.Released))))
		c.beginDrain(r)
		r.drain.obstacle = record.Obstacle
		r.drain.delivery.unknown = true // the counters may have restarted

		if err := c.keep(r); err != nil {
			c.reset(r, spec.VIPDrainAborted, err.Error())
		} else if r.status.Connections == 0 {
			c.finish(r, spec.VIPDrain{Phase: spec.VIPDrained}, "no connection is left")
		}
		c.reports.update(r)
	}
}

// save stores the drains in progress, if they have changed. A failure matters only to the next agent, so it is not retried.
func (c *Coordinator) save() {
	var records []Record

	c.mu.Lock()
	for id, r := range c.routers {
		if r.drain != nil {
			records = append(records, Record{Router: id, Released: r.moved.UnixMilli(), Obstacle: r.drain.obstacle})
		}
	}
	slices.SortFunc(records, func(a, b Record) int { return cmp.Compare(a.Router.String(), b.Router.String()) })
	changed := !slices.Equal(records, c.saved)
	c.saved = records
	c.mu.Unlock()

	if !changed {
		return
	}
	if err := c.config.Ledger.Set(records...); err != nil {
		c.config.Log.Warn("cannot store the drains in progress", "error", err)
	}
}
