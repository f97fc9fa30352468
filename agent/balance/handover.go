package balance

import (
	"context"
	"maps"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/agent/support/drift"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Handover is what the next process can read neither from the kernel's table nor from the health checks.
type Handover struct {
	// SlowStarts are the servers in slow start, as ServerKey.String(), with the time at which they became healthy.
	SlowStarts map[string]time.Time `json:"warming,omitempty"`
	// Adopted is the time until which each externally created service keeps its unconfigured servers. It is zero while
	// the service has no server of its own.
	Adopted map[ipvs.ServiceKey]time.Time `json:"inherited,omitempty"`
	// LastApplied is only handed over under the policy drift.Report. Without it the next process would take a server
	// that became unhealthy meanwhile for a foreign change, and leave it in the table.
	LastApplied ipvs.Table `json:"wanted,omitempty"`
}

// Suspend disables writes until Continue, and returns the state for the next process.
func (b *Balancer) Suspend(ctx context.Context) (Handover, error) {
	if err := b.beginPass(ctx); err != nil {
		return Handover{}, err
	}

	h := Handover{SlowStarts: map[string]time.Time{}, Adopted: maps.Clone(b.adopted)}
	if b.policy == drift.Report {
		h.LastApplied = b.lastApplied
	}
	for key, start := range b.observed.states.slowStarts.All() {
		h.SlowStarts[key.String()] = start.since
	}
	return h, nil
}

// Continue undoes Suspend. The next process may have begun to change the table.
func (b *Balancer) Continue() {
	b.writesUnread = true
	b.endPass()
}

// TakeOver continues the work of another process, which has already programmed the table. Call it before Run.
func (b *Balancer) TakeOver(h Handover) {
	b.tookOver = true
	b.lastApplied = h.LastApplied

	starts := spec.Servers[slowStart]{}
	for name, since := range h.SlowStarts {
		if key, err := spec.ParseServerKey(name); err == nil {
			starts.Put(key, slowStart{since: since})
		}
	}
	b.observed.states.slowStarts = starts
	maps.Copy(b.adopted, h.Adopted)
}
