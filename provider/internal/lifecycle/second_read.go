package lifecycle

import (
	"context"
	"maps"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine/longlock"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/wait"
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
		wait.For{What: "a possible move of a VIP to end", Directors: slices.Sorted(maps.Keys(first)), Limit: serving.MoveTime}.Sleep(ctx)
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
