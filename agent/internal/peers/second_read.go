package peers

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Directors are read at different instants, so a clean move can show two holders or none. Such a verdict counts only if a
// second read confirms it. That read skips the directors that have not responded, whose timeout would otherwise double.

// moveTime lets a move finish, and leaves room for both reads within probeTimeout.
const moveTime = 200 * time.Millisecond

// mayShowMove reports whether a VRRP instance has several holders, or awaits one.
func mayShowMove(report *spec.Serving) bool {
	for _, v := range report.VRRPInstances {
		if reason := serving.Reason(v.Served.Reason); reason == serving.TwoHolders || reason == serving.HolderUnknown {
			return true
		}
	}
	return false
}

// readAgain returns the directors as they are after moveTime. One that fails now keeps its first result, which may be the only
// evidence of a split brain.
func readAgain(ctx context.Context, first []spec.ClusterDirector, read func(index int) spec.ClusterDirector) []spec.ClusterDirector {
	if !goroutine.Sleep(ctx, moveTime) {
		return first
	}

	all := slices.Clone(first)
	var reading sync.WaitGroup
	for i, d := range first {
		if d.Snapshot == nil {
			continue
		}
		reading.Go(func() {
			if again := read(i); again.Snapshot != nil {
				all[i] = again
			}
		})
	}
	reading.Wait()
	return all
}
