package soak

import (
	"context"
	"time"
)

func addressRemoved() fault {
	return fault{
		name: "address-removed", description: "another process removes the virtual addresses of the director", hosts: directors(),
		part:   "addresses",
		effect: misleading, recovers: time.Second, logs: []string{"restored missing virtual addresses"},
		begin: func(ctx context.Context, s *site, host string) error {
			for _, r := range virtualRouters() {
				// It fails where the director does not have the address.
				_ = s.run(ctx, host, "ip addr del "+r.address.String()+" dev eth0")
			}
			return nil
		},
	}
}
