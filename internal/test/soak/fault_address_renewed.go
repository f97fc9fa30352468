package soak

import (
	"context"
	"time"
)

func addressRenewed() fault {
	return fault{
		name: "address-renewed", description: "another process sets the virtual addresses with lifetimes without end, which a " +
			"director that is not active gets anew", hosts: directors(), part: "addresses",
		recovers: time.Second, logs: []string{"removed virtual addresses from this director, which is not active"},
		begin: func(ctx context.Context, s *site, host string) error {
			for _, r := range virtualRouters() {
				// It fails for an IPv4 address that the director does not have.
				_ = s.run(ctx, host, "ip addr change "+r.address.String()+" dev eth0 valid_lft forever "+
					"preferred_lft forever")
			}
			return nil
		},
	}
}
