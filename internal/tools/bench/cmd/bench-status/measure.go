package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

const (
	// warmUp excludes the first, complete response from a continuous load.
	warmUp = 5 * time.Second
	// pause keeps a request from reusing the results of the previous one, as far as a monitor's interval would.
	pause   = 2 * time.Second
	repeats = 5
	// settle outlasts the comparisons that follow an election.
	settle      = 10 * time.Second
	concurrency = 20

	// These shares of a core detect regressions. They are about 1.5 times the cost of 1,000 services on two 2 GHz cores.
	maxProbeLoad, maxPageLoad = 0.02, 0.03
	// These do the same in seconds, on an idle host.
	maxScrape, maxCommand = 0.4, 0.7
)

func (p *pair) measure(ctx context.Context, r *bench.Report, duration time.Duration) error {
	what := fmt.Sprintf("%d services of %d servers", p.services, serversPerService)
	time.Sleep(settle)
	idle, err := p.load(ctx, duration, func(ctx context.Context) error { <-ctx.Done(); return nil })
	if err != nil {
		return err
	}
	r.Add(what+": idle", bench.Core, bench.Bound{}, bench.Ours(idle))

	probed, err := p.load(ctx, duration, p.probeEachSecond)
	if err != nil {
		return err
	}
	r.Add("  /servedz once a second", bench.Core, bench.Bound{Below: maxProbeLoad}, bench.Ours(max(0, probed-idle)))

	scrapes, err := timed(func() error { return p.get(ctx, "/metrics", io.Discard) })
	if err != nil {
		return err
	}
	r.Add("  one scrape", bench.Seconds, bench.Bound{Below: maxScrape}, bench.Ours(scrapes...))

	commands, err := timed(func() error { return p.statusCommand(ctx) })
	if err != nil {
		return err
	}
	r.Add("  status --cluster", bench.Seconds, bench.Bound{Below: maxCommand}, bench.Ours(commands...))

	peak, wrong, err := p.burst(ctx)
	if err != nil {
		return err
	}
	r.Add(fmt.Sprintf("  peak memory with %d concurrent GET /v1/cluster", concurrency), bench.Bytes, bench.Bound{Below: 200e6}, bench.Ours(float64(peak)))
	r.Add("  responses that call the partner unreachable", bench.Number, bench.Bound{Below: 1}, bench.Ours(float64(wrong)))

	// The page comes last, because the agent keeps following the cluster for a while.
	watched, err := p.load(ctx, duration, func(ctx context.Context) error { return p.get(ctx, "/page/live", io.Discard) })
	r.Add("  open status page, nothing changing", bench.Core, bench.Bound{Below: maxPageLoad}, bench.Ours(max(0, watched-idle)))
	return err
}

// load returns the share of a core that the agents use while work runs. work must return when its context is canceled.
func (p *pair) load(ctx context.Context, duration time.Duration, work func(context.Context) error) (float64, error) {
	ctx, cancel := context.WithTimeout(ctx, warmUp+duration)
	defer cancel()
	before := make(chan time.Duration, 1)
	time.AfterFunc(warmUp, func() { before <- p.cpu() })
	if err := work(ctx); !errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return 0, errors.Join(err, errors.New("the load ended early"))
	}
	return (p.cpu() - <-before).Seconds() / duration.Seconds(), nil
}

func (p *pair) probeEachSecond(ctx context.Context) error {
	for tick := time.Tick(time.Second); ; <-tick {
		if err := p.get(ctx, "/servedz", io.Discard); err != nil {
			return err
		}
	}
}

// timed returns how long each of several calls took, in seconds.
func timed(call func() error) (seconds []float64, err error) {
	for range repeats {
		time.Sleep(pause)
		began := time.Now()
		if err := call(); err != nil {
			return nil, err
		}
		seconds = append(seconds, time.Since(began).Seconds())
	}
	return seconds, nil
}

// burst returns the first director's peak memory during concurrent requests, and how many responses lacked the partner.
func (p *pair) burst(ctx context.Context) (peak, wrong int64, err error) {
	time.Sleep(pause)
	var requests errgroup.Group
	var unreachable atomic.Int64
	for range concurrency {
		requests.Go(func() error {
			reached, err := p.reachesPartner(ctx)
			if !reached {
				unreachable.Add(1)
			}
			return err
		})
	}
	done := make(chan error, 1)
	go func() { done <- requests.Wait() }()
	for {
		peak = max(peak, bench.Resident(p.D1.PID()))
		select {
		case err := <-done:
			return peak, unreachable.Load(), err
		case <-time.After(10 * time.Millisecond):
		}
	}
}
