package soak

import (
	"context"
	"time"
)

func addressAdded() fault {
	return fault{
		name: "address-added", description: "another process puts the virtual addresses on a director that does not have them",
		hosts: directors(), part: "addresses",
		effect: misleading, recovers: time.Second,
		logs: []string{"removed virtual addresses from this director, which is not active"},
		begin: func(ctx context.Context, s *site, host string) error {
			for _, r := range virtualRouters() {
				// It fails where the director has the address, or eth0 is away.
				_ = s.run(ctx, host, "ip addr add "+r.address.String()+" dev eth0 nodad")
			}
			return nil
		},
	}
}
