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
const moveTime = serving.MoveTime

// mayShowMove reports whether a VRRP instance has several holders, or awaits one.
func mayShowMove(report *spec.Serving) bool {
	for _, v := range report.VRRPInstances {
		if reason := v.Served.Reason; reason == serving.TwoHolders || reason == serving.HolderUnknown {
			return true
		}
	}
	return false
}

// needsSecondRead reports whether a move may explain a verdict.
func needsSecondRead(report *spec.Serving) bool { return mayShowMove(report) || mayHaveLeft(report) }

// mayHaveLeft reports whether only an unreachable director can hold some VIP. It may have handed that over, and exited, since the
// others were read.
func mayHaveLeft(report *spec.Serving) bool {
	for _, v := range report.VRRPInstances {
		if v.Served.Reason == serving.Unreachable {
			return true
		}
	}
	return false
}

// mayBeMoving is mayShowMove for a cluster with statuses. Each was read before its snapshot, so it may still have the former role.
func mayBeMoving(c spec.Cluster) bool {
	for _, d := range c.Directors {
		if d.Status == nil || d.Snapshot == nil {
			continue
		}
		for name, v := range d.Status.VRRPInstances {
			if later, exists := d.Snapshot.VRRPInstances[name]; exists && later.Status.State != v.State {
				return true
			}
		}
	}
	return mayShowMove(c.Serving)
}

// steadyPicture is the last picture that showed no move. It stands in for newer ones until a fresh read has confirmed them.
// Reader.mu guards it.
type steadyPicture struct {
	spec.Cluster
	confirming, confirmed bool
}

// withoutMove hides a picture that may show a move. A fixed delay would not do, because a watcher backs off from a busy director.
func (c *Reader) withoutMove(picture spec.Cluster) spec.Cluster {
	moving := mayBeMoving(picture)

	c.mu.Lock()
	defer c.mu.Unlock()

	switch {
	case !moving:
		c.steady = &steadyPicture{Cluster: picture}
	case c.steady.confirmed:
		return picture
	case !c.steady.confirming:
		steady := c.steady
		steady.confirming = true
		time.AfterFunc(moveTime, func() { c.confirmMove(steady) })
	}
	return c.steady.Cluster
}

func (c *Reader) confirmMove(steady *steadyPicture) {
	confirmed := mayBeMoving(c.Ask(context.Background())) // each read bounds its own time

	c.mu.Lock()
	defer c.mu.Unlock()
	steady.confirming, steady.confirmed = false, confirmed
	c.expirePicture()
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
