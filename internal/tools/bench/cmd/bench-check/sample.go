package main

import (
	"context"
	"fmt"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

// sample is one scrape of the agent's health-check metrics.
type sample struct {
	at                       time.Time
	healthy, rounds, skipped float64
	goroutines, descriptors  float64
	lateness                 bench.Histogram
}

func takeSample(ctx context.Context, socket string) (sample, error) {
	s := sample{at: time.Now()}
	metrics, err := bench.Scrape(ctx, socket)
	if err != nil {
		return s, err
	}
	for name, value := range map[string]*float64{
		"lvs_real_server_healthy": &s.healthy, "lvs_check_rounds_total": &s.rounds, "lvs_check_rounds_skipped_total": &s.skipped,
		"go_goroutines": &s.goroutines, "process_open_fds": &s.descriptors,
	} {
		if *value, err = bench.SumMetric(metrics, name); err != nil {
			return s, err
		}
	}
	s.lateness, err = bench.ReadHistogram(metrics, "lvs_check_lateness_ratio")
	return s, err
}

// awaitHealthy returns the first sample in which n servers are healthy and past their initial checks, which run on a
// different schedule.
func awaitHealthy(ctx context.Context, socket string, n int) (s sample, err error) {
	const attempts, initialRounds = 10, 3
	for range attempts {
		if err := pause(ctx, 6*time.Second); err != nil {
			return s, err
		}
		if s, err = takeSample(ctx, socket); err == nil && int(s.healthy) == n && int(s.rounds) >= initialRounds*n {
			return s, nil
		}
	}
	if err != nil {
		return s, err
	}
	return s, fmt.Errorf("only %.0f of %d servers are healthy after %.0f checks", s.healthy, n, s.rounds)
}
