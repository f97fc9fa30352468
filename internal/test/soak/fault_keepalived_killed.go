package soak

import (
	"context"
	"errors"
	"time"
)

func keepalivedKilled() fault {
	return fault{
		name: "keepalived-killed", description: "keepalived dies and is started again", hosts: []string{third}, part: "agent",
		least: 100 * time.Millisecond, most: 5 * time.Second, effect: absent, recovers: keepalivedStarts,
		begin: func(_ context.Context, s *site, _ string) error { return s.keepalived.process.Kill() },
		end: func(ctx context.Context, s *site, host string) error {
			// It does not look for what it left behind.
			_ = s.run(ctx, host, "ip addr del 192.0.2.100/24 dev eth0")
			return errors.Join(s.run(ctx, host, "ipvsadm -C"), s.keepalived.start(ctx))
		},
	}
}
