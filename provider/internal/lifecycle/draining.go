package lifecycle

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/ownership"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/wait"
)

// draining describes a deleted object whose servers may still have connections.
type draining struct {
	key   string
	owner ownership.Owner
	// directors are all that had the object, including those that have missed the delete.
	directors []*cluster.Director
	// limit is for the message. The context bounds the wait.
	limit time.Duration
}

// awaitGone waits until a deleted object is gone from some directors, or serves again for another resource, and returns the
// failures.
func (r *clusterResource[Spec, State, M]) awaitGone(ctx context.Context, object draining, on []*cluster.Director) map[string]error {
	if r.kind.Drains == nil {
		return nil
	}

	return cluster.InParallel(ctx, on, func(ctx context.Context, d *cluster.Director) (struct{}, error) {
		return struct{}{}, r.awaitGoneFrom(ctx, object, d)
	}).Errs()
}

// drainPoll is the polling interval while waiting for a deleted object to drain.
const drainPoll = 500 * time.Millisecond

func (r *clusterResource[Spec, State, M]) awaitGoneFrom(ctx context.Context, deleted draining, d *cluster.Director) error {
	k, key := r.kind, deleted.key
	drain := wait.For{
		What:      fmt.Sprintf("the connections of %s %q to close", k.specKind(), key),
		Directors: []string{d.Name}, Poll: drainPoll,
	}

	last, isCut := "", false
	err := drain.Until(ctx, func() (bool, error) {
		object, err := k.collection(d.Client).Get(ctx, key)
		if client.IsStatus(err, http.StatusNotFound) {
			return true, nil
		}
		if err != nil {
			return false, err
		}

		status, leaves := any(object.Status).(interface{ Leaving() string })
		if !leaves || status.Leaving() == "" {
			return true, nil
		}
		last = " (" + status.Leaving() + ")"

		if !isCut && vipIsGone(ctx, deleted.directors, cluster.NameIn(key)) {
			isCut = true
			r.cutDrain(ctx, d, key, deleted.owner)
		}
		return false, nil
	})
	if err == nil || ctx.Err() == nil {
		return err
	}
	return fmt.Errorf("director %s: %s %q still exists after %s%s: run the destroy again to keep waiting, or "+
		"raise timeouts.delete", d.Name, k.specKind(), key, deleted.limit, last)
}
