package lifecycle

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/wait"
)

// awaitGone waits until a deleted object is gone from the directors, or serves again for another resource, and returns the
// failures. The context bounds the wait; limit is for the message.
func (r *clusterResource[Spec, State, M]) awaitGone(ctx context.Context, m M, directors []*cluster.Director,
	limit time.Duration,
) map[string]error {
	if r.kind.Drains == nil {
		return nil
	}

	return cluster.InParallel(ctx, directors, func(ctx context.Context, d *cluster.Director) (struct{}, error) {
		return struct{}{}, r.kind.awaitGone(ctx, d, m.Key(), limit)
	}).Errs()
}

// drainPoll is the polling interval while waiting for a deleted object to drain.
const drainPoll = 500 * time.Millisecond

func (k Kind[Spec, State]) awaitGone(ctx context.Context, d *cluster.Director, key string, limit time.Duration) error {
	drain := wait.For{
		What:      fmt.Sprintf("the connections of %s %q to close", k.specKind(), key),
		Directors: []string{d.Name}, Poll: drainPoll,
	}

	last := ""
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
		return false, nil
	})
	if err == nil || ctx.Err() == nil {
		return err
	}
	return fmt.Errorf("director %s: %s %q still exists after %s%s: run the destroy again to keep waiting, or "+
		"raise timeouts.delete", d.Name, k.specKind(), key, limit, last)
}
