package soak

import (
	"context"
	"time"
)

func serverDies() fault {
	return fault{
		name: "dies", description: "the web server of a real server ends, and comes back", hosts: []string{rs1, rs2},
		part:  "server",
		least: 100 * time.Millisecond, most: 6 * time.Second, effect: absent, recovers: detection,
		begin: func(_ context.Context, s *site, host string) error {
			return s.servers[host].Stop()
		},
		end: func(ctx context.Context, s *site, host string) error { return s.servers[host].Start(ctx) },
	}
}

// detection is how long a health check takes to notice: two rounds of a second, the last with its timeout.
const detection = 2500 * time.Millisecond
