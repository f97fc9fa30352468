package soak

import (
	"context"
	"time"
)

func stopped() fault {
	return fault{
		name: "stopped", description: "the agent is stopped in order (SIGTERM) and started again", hosts: directors(),
		part:  "agent",
		least: 100 * time.Millisecond, most: 5 * time.Second, effect: absent, recovers: startup,
		begin: func(_ context.Context, s *site, host string) error { return s.directors[host].Stop() },
		end:   func(ctx context.Context, s *site, host string) error { return s.startAgent(ctx, host) },
	}
}
