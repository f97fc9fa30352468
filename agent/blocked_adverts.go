package agent

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// election implements httpapi.Config.Election.
func (a *Agent) election(ctx context.Context, prompt bool) (spec.Election, error) {
	if prompt {
		a.sys.Relay.Prompt()
	}
	return a.elections.Get(ctx, a.reporter.Election)
}

// resignTimeout bounds the wait for a successor before the API closes. It leaves most of a service manager's stop timeout.
const resignTimeout = 5 * time.Second

// afterResigning returns a context that is done once ctx is, and the instances with blocked adverts have failed over. Their
// backups learn of a resignation only through the API, which otherwise closes first.
func (a *Agent) afterResigning(ctx, working context.Context) (context.Context, context.CancelFunc) {
	resigned, cancel := context.WithCancel(context.WithoutCancel(ctx))
	stop := context.AfterFunc(ctx, func() {
		defer cancel()
		a.resignBlocked(working)
	})

	return resigned, func() {
		stop()
		cancel()
	}
}

func (a *Agent) resignBlocked(ctx context.Context) {
	var blocked []string
	for name, s := range a.sys.Engine.Status() {
		if s.State == spec.InstanceActive && s.AdvertsBlocked {
			blocked = append(blocked, name)
		}
	}

	moved := a.sys.PrepareMove(ctx, func(instance string) bool { return slices.Contains(blocked, instance) })
	defer moved()

	ctx, cancel := context.WithTimeout(ctx, resignTimeout)
	defer cancel()

	var failovers sync.WaitGroup
	for _, name := range blocked {
		failovers.Go(func() { _ = a.sys.Engine.Failover(ctx, name) }) // the agent stops even without a successor
	}
	failovers.Wait()
}
