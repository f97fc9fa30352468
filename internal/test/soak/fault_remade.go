package soak

import (
	"context"
	"time"
)

func remade() fault {
	return fault{
		name: "remade", description: "eth0 is removed, and another one is made", hosts: directors(), part: "cable",
		least: 100 * time.Millisecond, most: 5 * time.Second, effect: absent, recovers: linkDetectionTime, logs: sendFailureLogs(),
		begin: func(_ context.Context, s *site, host string) error { return s.hosts[host].RemoveInterface() },
		end:   func(_ context.Context, s *site, host string) error { return s.hosts[host].AddInterface() },
	}
}
