package realserver

import (
	"context"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/support/housekeeping"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
)

const (
	// roundInterval is that of a default health check.
	roundInterval  = 2 * time.Second
	sampleInterval = housekeeping.Interval
	// tickSlack lets a tick count as a whole interval after the one before, although that has fired later.
	tickSlack = 500 * time.Millisecond
)

// nextTick returns the first multiple of an interval after a time. The loops share these wakeups with the rest of the agent.
func nextTick(after time.Time, interval time.Duration) time.Time {
	return housekeeping.Floor(after.Add(interval), interval)
}

func sleepUntil(ctx context.Context, t time.Time) { goroutine.Sleep(ctx, time.Until(t)) }

// hasElapsed reports whether a tick is at least a duration after an earlier one, which may be the zero time.
func hasElapsed(d time.Duration, since time.Time) bool { return time.Since(since) >= d-tickSlack }
