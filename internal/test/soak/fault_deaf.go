package soak

import (
	"context"
	"time"
)

func deaf() fault {
	return fault{
		name: "deaf", description: "the host hears nobody, and is heard", hosts: []string{d1, d2, third}, part: "cable",
		least: 100 * time.Millisecond, most: 6 * time.Second, effect: misleading,
		begin: func(_ context.Context, s *site, host string) error { return s.hosts[host].DropReceived() },
		end:   restore,
	}
}
