package soak

import (
	"context"
	"time"
)

func renamed() fault {
	return fault{
		name: "renamed", description: "eth0 gets another name for a while", hosts: directors(), part: "cable",
		least: 100 * time.Millisecond, most: 5 * time.Second, effect: absent, recovers: linkDetectionTime, logs: sendFailureLogs(),
		begin: func(ctx context.Context, s *site, host string) error {
			return s.run(ctx, host, "ip link set eth0 down", "ip link set eth0 name other", "ip link set other up")
		},
		end: func(ctx context.Context, s *site, host string) error {
			return s.run(ctx, host, "ip link set other down", "ip link set other name eth0", "ip link set eth0 up",
				"ip -6 addr replace "+s.ownIPv6(host)+" dev eth0 nodad")
		},
	}
}
