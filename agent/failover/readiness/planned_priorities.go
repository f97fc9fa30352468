package readiness

import (
	"context"
	"maps"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// announceTimeout allows for a partner that waits for a third director.
const announceTimeout = queryTimeout + time.Second

// PlannedPriorities lets a backup tell an edit of the holder's priority from a failed tracker. Both look the same in an advert, but
// only the failure is too urgent to ask the table.
//
// The holder publishes the priority that it is about to get, and has its partners read that. The request itself has no facts,
// because any reader of the API can send it.
type PlannedPriorities struct {
	// Changed is called when the result of Of changes.
	Changed  func()
	Partners func() spec.Partners
	// Prompt calls Read on a partner.
	Prompt func(ctx context.Context, partner string) error
	// Others returns the current snapshots of the partners.
	Others func(context.Context) serving.Cluster
	// Expect is vrrp.Engine.ExpectPriority.
	Expect func(instance string, priority int)

	// mu guards planned, which has an instance only during Announce.
	mu      sync.Mutex
	planned map[string]int
}

// Announce returns when the partners expect an active instance to get a lower priority. For one that does not respond, plain VRRP
// decides.
func (p *PlannedPriorities) Announce(ctx context.Context, instance string, priority int) {
	p.publish(instance, priority)
	defer p.publish(instance, 0)

	ctx, cancel := context.WithTimeout(ctx, announceTimeout)
	defer cancel()

	var prompts sync.WaitGroup
	for partner := range p.Partners() {
		prompts.Go(func() { _ = p.Prompt(ctx, partner) })
	}
	prompts.Wait()
}

func (p *PlannedPriorities) publish(instance string, priority int) {
	defer p.Changed()

	p.mu.Lock()
	defer p.mu.Unlock()

	if p.planned == nil {
		p.planned = map[string]int{}
	}
	p.planned[instance] = priority
	maps.DeleteFunc(p.planned, func(_ string, planned int) bool { return planned == 0 })
}

// Of returns the priority that an instance is announcing, or 0.
func (p *PlannedPriorities) Of(instance string) int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.planned[instance]
}

// Read makes this director expect the priorities that its partners are announcing.
func (p *PlannedPriorities) Read(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()

	for _, s := range p.Others(ctx) {
		if s == nil {
			continue
		}
		for name, v := range s.VRRPInstances {
			if v.Status.PlannedPriority != 0 {
				p.Expect(name, v.Status.PlannedPriority)
			}
		}
	}
}
