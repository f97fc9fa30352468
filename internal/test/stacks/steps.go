package stacks

import (
	"context"
	"fmt"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

// Steps runs steps in order, up to the first that fails.
func Steps(steps ...Step) Step {
	return func(ctx context.Context, s *Site) error {
		for _, step := range steps {
			if err := step(ctx, s); err != nil {
				return err
			}
		}
		return nil
	}
}

// On runs a Bash script on a host, such as d1.
func On(host, script string) Step {
	return func(ctx context.Context, s *Site) error {
		for _, n := range s.nodes {
			if n.Name == host {
				return n.Run(ctx, script)
			}
		}
		return fmt.Errorf("the site has no host %s", host)
	}
}

// Until repeats a step until it succeeds.
func Until(step Step) Step {
	return func(ctx context.Context, s *Site) error {
		return lab.Await(ctx, func() error { return step(ctx, s) })
	}
}

// Wait lets time pass.
func Wait(d time.Duration) Step {
	return func(ctx context.Context, _ *Site) error { return lab.Sleep(ctx, d) }
}
