package soak

import (
	"context"
	"time"
)

func keepalivedStopped() fault {
	return fault{
		name: "keepalived-stopped", description: "keepalived is stopped in order and started again", hosts: []string{third},
		part:  "agent",
		least: 100 * time.Millisecond, most: 5 * time.Second, effect: absent, recovers: keepalivedStarts,
		begin: func(_ context.Context, s *site, _ string) error { return s.keepalived.process.Stop() },
		end:   func(ctx context.Context, s *site, _ string) error { return s.keepalived.start(ctx) },
	}
}

// keepalivedStarts is what keepalived takes from its start until it listens.
const keepalivedStarts = 2 * time.Second
