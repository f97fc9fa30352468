package main

import (
	"context"
	"fmt"
	"time"
)

// stepTimeout is longer than the agent's own timeouts for an upgrade, so that the agent reports its failures first.
const stepTimeout = 100 * time.Second

// step is an action on a group, or a wait for its effect. do returns when its context expires.
type step struct {
	name string
	do   func(context.Context, *group) error
}

// run runs steps in order, each with a deadline, and stops at the first that fails.
func (g *group) run(ctx context.Context, steps ...step) error {
	for _, s := range steps {
		ctx, cancel := context.WithTimeoutCause(ctx, stepTimeout, fmt.Errorf("timed out after %s", stepTimeout))
		err := s.do(ctx, g)
		cancel()
		if err != nil {
			return fmt.Errorf("step %q for %s: %w", s.name, g.address, err)
		}
	}
	return nil
}
