package hook

import (
	"context"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Limits on concurrent deliveries. When 250 instances change state simultaneously, hooks must not starve the thread that
// sends adverts.
const (
	maxPrograms = spec.MaxHookPrograms
	maxWebhooks = 32
	// Hooks whose last attempt failed have separate limits, so that an unresponsive endpoint cannot delay healthy hooks.
	maxFailingPrograms = 1
	maxFailingWebhooks = 16
)

// concurrency limits concurrent deliveries.
type concurrency struct {
	programs, webhooks, failingPrograms, failingWebhooks chan struct{}
}

func newConcurrency() concurrency {
	return concurrency{
		programs:        make(chan struct{}, maxPrograms),
		webhooks:        make(chan struct{}, maxWebhooks),
		failingPrograms: make(chan struct{}, maxFailingPrograms),
		failingWebhooks: make(chan struct{}, maxFailingWebhooks),
	}
}

// acquire waits for a free slot. The caller calls end to free it.
func (t concurrency) acquire(ctx context.Context, v spec.Hook, failing bool) (end func(), err error) {
	slots := t.programs
	switch {
	case v.Webhook != nil && failing:
		slots = t.failingWebhooks
	case v.Webhook != nil:
		slots = t.webhooks
	case failing:
		slots = t.failingPrograms
	}

	select {
	case slots <- struct{}{}:
		return func() { <-slots }, nil
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}
