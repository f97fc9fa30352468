package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

func measureTCP(ctx context.Context, s settings, r *bench.Report) error {
	v := everySecond()
	v.TCP = &spec.TCPCheck{}
	return measureLoad(ctx, s, r, fmt.Sprintf("%d TCP checks per second", s.tcp), s.tcp, portTCP, v)
}

func measureHTTP(ctx context.Context, s settings, r *bench.Report) error {
	v := everySecond()
	http := spec.DefaultHTTPCheck()
	v.HTTP = &http
	return measureLoad(ctx, s, r, fmt.Sprintf("%d HTTP checks per second", s.http), s.http, portHTTP, v)
}

func everySecond() spec.HealthCheck {
	v := spec.DefaultHealthCheck()
	v.Interval, v.Timeout = spec.Duration(time.Second), spec.Duration(900*time.Millisecond)
	return v
}

// measureLoad has the agent's binary check n servers every second. It needs no IPVS: on a kernel without it, the agent
// runs its checks and keeps retrying to program the table.
func measureLoad(ctx context.Context, s settings, r *bench.Report, what string, n int, port uint16,
	v spec.HealthCheck,
) (err error) {
	stop, err := startServer(ctx)
	if err != nil {
		return err
	}
	defer stop()
	dir, err := os.MkdirTemp("", "lvs-bench-check-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	argv, err := s.agentWithCheck(dir, serversOn(port, n), v)
	if err != nil {
		return err
	}
	d, err := launch(ctx, dir, argv)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, d.stop()) }()
	before, err := awaitHealthy(ctx, agentSocket(dir), n)
	if err != nil {
		return d.withLog(err)
	}
	// Usage is read between the scrapes, so that their CPU time does not count.
	first, began := d.usage(), time.Now()
	if err := pause(ctx, s.duration); err != nil {
		return err
	}
	last, took := d.usage(), time.Since(began)
	after, err := takeSample(ctx, agentSocket(dir))
	if err != nil {
		return d.withLog(err)
	}
	add := func(what string, unit bench.Unit, bound bench.Bound, value float64) {
		r.Add(what, unit, bound, bench.Ours(max(0, value)))
	}
	rounds := after.rounds - before.rounds
	add(fmt.Sprintf("%s for %s: completed", what, s.duration), bench.PerSecond, bench.Bound{AtLeast: 0.99 * float64(n)},
		rounds/after.at.Sub(before.at).Seconds())
	add("  CPU", bench.Core, bench.Bound{Below: 1}, (last.Time-first.Time).Seconds()/took.Seconds())
	// The histogram is in intervals, and the interval is one second.
	r.AddP99("start delay", bench.Bound{Below: 0.101}, after.lateness.Since(before.lateness))
	add("  skipped checks", bench.Number, bench.Bound{Below: rounds/1000 + 1}, after.skipped-before.skipped)
	add("  backends wrongly unhealthy at the end", bench.Number, bench.Bound{Below: 1}, float64(n)-after.healthy)
	add("  memory", bench.Bytes, bench.Bound{}, float64(last.Memory))
	add("  memory grew by", bench.Bytes, bench.Bound{Below: 20e6}, float64(last.Memory-first.Memory))
	// Each check in progress has one of each.
	add("  goroutines and descriptors grew by", bench.Number, bench.Bound{Below: 100},
		max(after.goroutines-before.goroutines, after.descriptors-before.descriptors))
	return nil
}

func pause(ctx context.Context, d time.Duration) error {
	select {
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-time.After(d):
		return nil
	}
}
