package main

import (
	"context"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

// An agent runs its expensive periodic jobs at multiples of jobPeriod since its start. Their cost varies by more than a workload
// costs, so the traffic is counted in the gaps. The remaining jobs, such as adverts and checks, are the same in each window.
const (
	jobPeriod = 2500 * time.Millisecond
	// jobTime covers those jobs, and the time that an agent takes to start.
	jobTime = 400 * time.Millisecond
	window  = 2 * time.Second
	// firstJobs is the uptime after which the jobs that do more on their first run are over.
	firstJobs = 20 * time.Second
	// jobCycle is a period in which each job runs.
	jobCycle = time.Minute
)

// schedule has the time at which the first agent of a pair was started.
type schedule struct{ began time.Time }

// awaitStart returns when an agent may start, so that the jobs of both coincide.
func (s *schedule) awaitStart(ctx context.Context) error {
	if s.began.IsZero() {
		s.began = time.Now()
		return nil
	}
	return lab.Sleep(ctx, untilPhase(time.Since(s.began), 0))
}

// countInGap is countFor in the next gap between the jobs.
func (s *schedule) countInGap(ctx context.Context, work func() error) (int64, error) {
	if err := lab.Sleep(ctx, time.Until(s.began.Add(firstJobs))); err != nil {
		return 0, err
	}
	if _, err := awaitIdle(ctx); err != nil {
		return 0, err
	}
	if err := lab.Sleep(ctx, untilPhase(time.Since(s.began), jobTime)); err != nil {
		return 0, err
	}
	return countFor(ctx, window, work)
}

// untilPhase returns the time until the uptime is next a multiple of jobPeriod plus phase.
func untilPhase(uptime, phase time.Duration) time.Duration {
	return (jobPeriod + phase - uptime%jobPeriod) % jobPeriod
}
