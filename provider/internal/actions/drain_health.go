package actions

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/wait"
)

const healthPoll = 200 * time.Millisecond

// awaitHealthy waits until a server is healthy on a director and has passed a check since the call, because an older
// result may predate the maintenance. A server that the director does not check needs no wait.
func awaitHealthy(ctx context.Context, d *cluster.Director, server string, limit time.Duration) error {
	var stale, last *spec.CheckFacts
	health := wait.For{
		What:      "real server " + server + " to pass its health check",
		Directors: []string{d.Name}, Limit: limit, Poll: healthPoll,
	}

	err := health.Until(ctx, func() (bool, error) {
		object, err := d.Client.RealServers().Get(ctx, server)
		if err != nil {
			return false, err
		}
		s := object.Status
		if s.Check == nil || s.Phase() == spec.CheckPaused {
			return true, nil
		}

		stale, last = cmp.Or(stale, s.Check), s.Check
		passedSinceCall := s.Check.Passed && !s.Check.At.Equal(stale.At)
		return s.Healthy && passedSinceCall, nil
	})
	if !wait.IsTimeout(err) || ctx.Err() != nil {
		return err
	}
	return fmt.Errorf("%w: %s. It gets connections once it passes its health check",
		err, cmp.Or(last.Reason, "too few checks have finished"))
}
