package actions

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
)

const healthPoll = 200 * time.Millisecond

// awaitHealthy waits until a server is healthy on a director and has passed a check since the call, because an older
// result may predate the maintenance. A server that the director does not check needs no wait.
func awaitHealthy(ctx context.Context, d *cluster.Director, server string, wait time.Duration) error {
	deadline := time.After(wait)
	var stale *spec.CheckFacts
	for {
		object, err := d.Client.RealServers().Get(ctx, server)
		if err != nil {
			return err
		}
		s := object.Status
		if s.Check == nil || s.Phase() == spec.CheckPaused {
			return nil
		}

		stale = cmp.Or(stale, s.Check)
		passedSinceCall := s.Check.Passed && !s.Check.At.Equal(stale.At)
		if s.Healthy && passedSinceCall {
			return nil
		}

		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-deadline:
			return fmt.Errorf("director %s: %s is not healthy after %s: %s. It gets connections once it passes its health check",
				d.Name, server, wait, cmp.Or(s.Check.Reason, "too few checks have finished"))
		case <-time.After(healthPoll):
		}
	}
}
