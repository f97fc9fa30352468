package demo

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

const (
	// minStall is the shortest delay that counts as a stall rather than as ordinary scheduling.
	minStall = 200 * time.Millisecond
	// harmfulStall is the timeout of the example's health check, the shortest timer that a stall can make expire.
	harmfulStall = 500 * time.Millisecond
	// maxAttempts ends a step that fails for another reason on a host that always stalls.
	maxAttempts = 4
)

// stallMeter measures for how long the host has not run this process, which contains the client and the real servers.
type stallMeter struct{ nanoseconds atomic.Int64 }

func (m *stallMeter) run(ctx context.Context) {
	const pause = 50 * time.Millisecond
	for last := time.Now(); lab.Sleep(ctx, pause) == nil; {
		now := time.Now()
		if delay := now.Sub(last) - pause; delay >= minStall {
			m.nanoseconds.Add(int64(delay))
		}
		last = now
	}
}

// start returns a function that reports the sum of the stalls from now on.
func (m *stallMeter) start() (stalled func() time.Duration) {
	before := m.nanoseconds.Load()
	return func() time.Duration { return time.Duration(m.nanoseconds.Load() - before).Round(time.Millisecond) }
}

// repeatIfStalled repeats an action that fails during a stall. A stalled real server fails its checks and a stalled client
// times out, which says nothing about the directors. The action still has to pass once.
func (d *demo) repeatIfStalled(do action) action {
	return func(ctx context.Context) (string, error) {
		for attempt := 1; ; attempt++ {
			stalled := d.stalls.start()
			result, err := do(ctx)
			if err == nil || ctx.Err() != nil || stalled() < harmfulStall {
				return result, err
			}
			if attempt == maxAttempts {
				return "", fmt.Errorf("the host stalled the demo in each of %d attempts; in the last one, %w", attempt, err)
			}
			d.printf("\n    The host stalled the demo for %s (%s). Repeating the step ", stalled(), line(err.Error(), ""))
		}
	}
}
