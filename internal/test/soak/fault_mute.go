package soak

import (
	"context"
	"time"
)

func mute() fault {
	return fault{
		name: "mute", description: "the host is not heard, and hears the others", hosts: []string{d1, d2, third},
		part:  "cable",
		least: 100 * time.Millisecond, most: 6 * time.Second, effect: absent, recovers: reannouncement,
		begin: func(_ context.Context, s *site, host string) error { return s.hosts[host].DropSent() },
		end:   restore,
	}
}

// reannouncement is the longest time to a router's next announcement, if those of the last 6 s were lost.
const reannouncement = 3 * time.Second
