package soak

import (
	"context"
	"time"
)

func isolated() fault {
	return fault{
		name: "isolated", description: "no packet passes between the host and the others, and it has a carrier",
		hosts: []string{d1, d2, third}, part: "cable",
		least: 100 * time.Millisecond, most: 6 * time.Second, effect: absent, recovers: reannouncement,
		begin: func(_ context.Context, s *site, host string) error { return s.hosts[host].Isolate() },
		end:   restore,
	}
}
