package drain

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/client/maintenance"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
)

const progressInterval = 10 * time.Second

// until calls done until that returns true, for at most Wait, and reports whether it has.
func (c Command) until(ctx context.Context, done func() bool) bool {
	for end := time.Now().Add(c.Wait); !done(); {
		if left := time.Until(end); left <= 0 || !goroutine.Sleep(ctx, min(left, maintenance.PollInterval)) {
			return false
		}
	}
	return true
}

// awaitIdle waits until no client uses the drained servers. Connections that outlast the wait only cause a warning, because some
// never close.
func (c Command) awaitIdle(ctx context.Context, drained []maintenance.Server) error {
	if c.Wait == 0 || drained == nil {
		return nil
	}

	drain, lastReport := maintenance.Drain{Servers: drained}, time.Now()
	c.until(ctx, func() bool {
		idle := drain.Poll(ctx)
		if !idle && time.Since(lastReport) >= progressInterval {
			lastReport = time.Now()
			fmt.Fprintf(c.Out, "%s has %s left\n", c.Target, drain.Left())
		}
		return idle
	})

	failure := errors.Join(slices.Collect(maps.Values(drain.Failures))...)
	quietFlows, busyFlows := drain.MoveFlows(ctx)
	if err := errors.Join(ctx.Err(), failure, busyFlows, drain.StillArriving()); err != nil {
		return fmt.Errorf("%s stays drained, but may not be idle: %w", c.Target, err)
	}

	if quietFlows != nil {
		fmt.Fprintf(c.Warnings, "warning: %s gets no packets now, but a sender that has only paused would reach it again: %v\n", c.Target, quietFlows)
	}
	if drain.Connections == 0 {
		fmt.Fprintf(c.Out, "%s has no connections left\n", c.Target)
	} else {
		fmt.Fprintf(c.Warnings, "warning: %s still has %s after %s, which break if it stops\n", c.Target, drain.Left(), c.Wait)
	}
	return nil
}

// awaitHealthy waits until all servers may return to service.
func (c Command) awaitHealthy(ctx context.Context, servers []maintenance.Server) error {
	if c.Wait == 0 {
		return nil
	}

	errs := make([]error, len(servers))
	var waits sync.WaitGroup
	for i, s := range servers {
		waits.Go(func() {
			returning := maintenance.Return{Server: s}
			ended := c.until(ctx, func() (ready bool) {
				ready, errs[i] = returning.Poll(ctx)
				return ready || errs[i] != nil
			})
			if !ended {
				errs[i] = returning.Explain(fmt.Errorf("%s has not passed its health check on %s within %s", s.Key, s.Director, c.Wait))
			}
		})
	}

	waits.Wait()
	return errors.Join(errs...)
}
