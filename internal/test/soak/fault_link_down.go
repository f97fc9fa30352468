package soak

import (
	"context"
	"time"
)

func linkDown() fault {
	return fault{
		name: "link-down", description: "eth0 is taken down and up again", hosts: directors(), part: "cable",
		least: 100 * time.Millisecond, most: 5 * time.Second, effect: absent, recovers: linkDetectionTime, logs: sendFailureLogs(),
		begin: func(ctx context.Context, s *site, host string) error {
			return s.run(ctx, host, "ip link set eth0 down")
		},
		end: func(ctx context.Context, s *site, host string) error {
			// An interface that is down loses its IPv6 addresses. Restore them as a network manager would.
			return s.run(ctx, host, "ip link set eth0 up", "ip -6 addr replace "+s.ownIPv6(host)+" dev eth0 nodad")
		},
	}
}
