package soak

import (
	"context"
	"time"
)

func killed() fault {
	return fault{
		name: "killed", description: "the agent dies (SIGKILL) and is started again", hosts: directors(), part: "agent",
		least: 100 * time.Millisecond, most: 5 * time.Second, effect: absent, recovers: startup,
		// The VIPs stay on the host until its agent is back, and the new holder rightly reports that.
		logs:  []string{`\bcode=duplicate_address\b`},
		begin: func(_ context.Context, s *site, host string) error { return s.directors[host].Kill() },
		end:   func(ctx context.Context, s *site, host string) error { return s.startAgent(ctx, host) },
	}
}

// startup is how long an agent that has started waits at most for the first checks of its services
// (startup_hold).
const startup = 2 * time.Second
