package lifecycle

import (
	"context"
	"maps"

	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine/longlock"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
)

// secondRead distinguishes a split brain from a move between the reads of two directors. All resources share one.
type secondRead struct {
	once      longlock.Once
	snapshots serving.Cluster
	judge     sharedJudge
}

// update returns newer snapshots. A director that fails now keeps its first one, which may be the only evidence.
func (s *secondRead) update(ctx context.Context, c *cluster.Cluster, first serving.Cluster) serving.Cluster {
	s.once.Do(func() {
		goroutine.Sleep(ctx, serving.MoveTime)
		s.snapshots = c.CurrentSnapshots(ctx)
	})

	all := maps.Clone(first)
	for name, again := range s.snapshots {
		if first[name] != nil {
			all[name] = again
		}
	}
	return all
}
