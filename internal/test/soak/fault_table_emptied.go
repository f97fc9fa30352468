package soak

import (
	"context"
	"time"
)

func tableEmptied() fault {
	return fault{
		name: "table-emptied", description: "another process empties the kernel's IPVS table", hosts: directors(), part: "table",
		effect: misleading, recovers: resync, logs: []string{"drift detected in the IPVS table"},
		begin: func(ctx context.Context, s *site, host string) error { return s.run(ctx, host, "ipvsadm -C") },
	}
}

// resync is how long it may take until the agent has compared the table (resync_interval) and made it good.
const resync = 1500 * time.Millisecond
