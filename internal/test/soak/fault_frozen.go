package soak

import (
	"context"
	"syscall"
	"time"
)

func frozen() fault {
	return fault{
		name: "frozen", description: "the agent gets no processor (SIGSTOP) for a while", hosts: directors(), part: "agent",
		least: 100 * time.Millisecond, most: 5 * time.Second, effect: absent,
		begin: func(_ context.Context, s *site, host string) error {
			return syscall.Kill(s.directors[host].PID(), syscall.SIGSTOP)
		},
		end: func(_ context.Context, s *site, host string) error {
			return syscall.Kill(s.directors[host].PID(), syscall.SIGCONT)
		},
	}
}
