package drift

import (
	"context"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/backoff"
)

// Cause is the reason for a pass.
type Cause int

const (
	// Requested is a pass triggered through Loop.Wake.
	Requested Cause = iota
	// Resync is a full comparison, which runs periodically and after a failure.
	Resync
	// StepDue is a pass scheduled by Outcome.NextStep.
	StepDue
)

// Outcome is the result of a pass.
type Outcome struct {
	// Passed is false when there was nothing to do.
	Passed bool
	// Failed schedules a retry.
	Failed bool
	// Pause is how long to coalesce requests before the next pass.
	Pause time.Duration
	// NextStep is when the next step of unfinished work is due, or zero if there is none.
	NextStep time.Time
}

// FirstRetry is the initial delay before a failed pass is retried. It doubles up to the resync interval.
const FirstRetry = time.Second

// Loop calls Pass on request and at every Interval. It retries a failed pass with exponential backoff.
type Loop struct {
	Interval time.Duration
	// Wake delivers requests for a pass.
	Wake <-chan struct{}
	Pass func(context.Context, Cause) Outcome
}

// Run runs the loop until ctx is done, and returns nil.
func (l Loop) Run(ctx context.Context) error {
	resync := time.NewTicker(l.Interval)
	defer resync.Stop()
	retry, step, pause := stopped(), stopped(), stopped()
	defer retry.Stop()
	defer step.Stop()
	defer pause.Stop()

	// wake is nil during a pause, which leaves requests pending until it ends.
	wake := l.Wake
	retries := backoff.Doubling{First: FirstRetry, Max: l.Interval}
	delay := retries.First
	retrying := false

	for {
		cause := Resync
		select {
		case <-ctx.Done():
			return nil
		case <-pause.C:
			wake = l.Wake
			continue
		case <-wake:
			cause = Requested
		case <-resync.C:
		case <-retry.C:
		case <-step.C:
			cause = StepDue
		}

		o := l.Pass(ctx, cause)
		if o.Pause > 0 {
			wake = nil
			pause.Reset(o.Pause)
		}
		if !o.NextStep.IsZero() {
			step.Reset(time.Until(o.NextStep))
		}

		switch {
		case !o.Failed:
			delay = retries.First
			retrying = false
			retry.Stop()
		case o.Passed || !retrying:
			// A call that had nothing to do only repeats the last failure, and must not postpone a scheduled retry.
			retrying = true
			retry.Reset(delay)
			delay = retries.After(delay)
		}
	}
}

// stopped returns a timer that does not fire before it is reset.
func stopped() *time.Timer {
	t := time.NewTimer(time.Hour)
	t.Stop()
	return t
}
