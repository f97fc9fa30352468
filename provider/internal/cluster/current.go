package cluster

import (
	"context"
	"maps"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// CurrentSnapshots reads the snapshots of the reachable directors again, by name.
func (c *Cluster) CurrentSnapshots(ctx context.Context) map[string]*spec.Snapshot {
	return InParallel(ctx, slices.Collect(maps.Values(c.Directors)), func(ctx context.Context, d *Director) (*spec.Snapshot, error) {
		if _, err := d.Snapshot(ctx); err != nil {
			return nil, err // do not wait for a stalled director again
		}
		return d.Client.Snapshot(ctx)
	}).Values()
}
