package soak

import (
	"context"
	"strings"
	"time"
)

func upgraded() fault {
	return fault{
		name: "upgraded", description: "another process takes the agent's place (lvs-agent upgrade)", hosts: directors(),
		part: "agent",
		begin: func(ctx context.Context, s *site, host string) error {
			ctx, cancel := s.clock.WithTimeout(ctx, time.Minute)
			defer cancel()
			err := s.directors[host].Upgrade(ctx)
			if err != nil && strings.Contains(err.Error(), "there is no room for ") {
				return nil // the state cannot be copied on a full disk, so the old agent keeps running
			}
			return err
		},
	}
}
