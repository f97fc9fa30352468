package soak

import (
	"context"
	"time"
)

func cutOff() fault {
	return fault{
		name: "cut", description: "the cable is pulled out: there is no carrier", hosts: []string{d1, d2, third},
		part:  "cable",
		least: 100 * time.Millisecond, most: 6 * time.Second, effect: absent, recovers: linkDetectionTime, logs: sendFailureLogs(),
		begin: func(_ context.Context, s *site, host string) error { return s.hosts[host].Cut() },
		end:   restore,
	}
}

func restore(_ context.Context, s *site, host string) error { return s.hosts[host].Restore() }

// linkDetectionTime is how long an agent may take to detect that an interface is back and receives traffic.
const linkDetectionTime = 300 * time.Millisecond
