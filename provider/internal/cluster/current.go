package cluster

import (
	"context"
	"maps"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// CurrentSnapshots reads the snapshots of the reachable directors again, by name.
func (c *Cluster) CurrentSnapshots(ctx context.Context) map[string]*spec.Snapshot {
	all := slices.Collect(maps.Values(c.Directors))
	return InParallel(ctx, all, func(ctx context.Context, d *Director) (*spec.Snapshot, error) {
		// The shared failure avoids another wait for a stalled director.
		if _, err := d.Snapshot(ctx); err != nil {
			return nil, err
		}
		return d.Client.Snapshot(ctx)
	}).Values()
}
