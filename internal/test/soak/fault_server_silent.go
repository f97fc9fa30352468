package soak

import (
	"context"
	"time"
)

func serverSilent() fault {
	return fault{
		name: "silent", description: "no packet reaches a real server", hosts: []string{rs1, rs2}, part: "server",
		least: 100 * time.Millisecond, most: 6 * time.Second, effect: absent, recovers: detection,
		begin: func(_ context.Context, s *site, host string) error { return s.hosts[host].Isolate() },
		end:   restore,
	}
}
