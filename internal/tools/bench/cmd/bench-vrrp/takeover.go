package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

const (
	// phase is the point in the advertisement interval at which the director fails. A random point would add variance.
	phase = 0.3
	// hardCutBound is the maximum outage after a link cut, as a multiple of keepalived's.
	hardCutBound = 1.05
	// stopBound is the maximum outage after a graceful stop.
	stopBound = 20 * time.Millisecond
	// enoughReplies is how many replies show that the service is back.
	enoughReplies = 30
	// waitTimeout bounds the wait for anything.
	waitTimeout = time.Minute
	// retries is how often a run is repeated in which the client itself was late.
	retries = 20
)

// measureTakeover compares the outage when the active director is cut off (idle and with all cores busy), is stopped
// gracefully, or fails over on request, which only the agent supports. The programs alternate, so that they see the same
// conditions.
func measureTakeover(ctx context.Context, s settings, dir, how string, interval time.Duration, r *bench.Report) (err error) {
	v := virtualRouters{count: 1, interval: interval}
	pairs, err := competitors(ctx, s, dir, how, v)
	defer func() {
		for _, p := range pairs {
			err = errors.Join(err, p.close())
		}
	}()
	if err != nil {
		return err
	}
	what := map[string]string{
		cut: "active director disconnected", busy: "active director disconnected, busy CPUs",
		stop: "daemon stopped", failover: "manual failover",
	}[how]
	if how == busy {
		end, err := loadAllCores(ctx)
		if err != nil {
			return err
		}
		defer func() { err = errors.Join(err, end()) }()
	}
	gaps := make([]bench.Values, len(pairs))
	for i, p := range pairs {
		gaps[i].Program = p.name
		if err := p.startTogether(ctx); err != nil {
			return err
		}
	}
	for range s.runs {
		for i, p := range pairs {
			gap, err := p.takeover(ctx, how, interval)
			if err != nil {
				return fmt.Errorf("%s: %w", p.name, err)
			}
			gaps[i].Values = append(gaps[i].Values, gap.Seconds())
		}
	}
	bound := bench.Bound{Below: stopBound.Seconds()}
	if how == cut || how == busy {
		bound = bench.Bound{Times: hardCutBound}
	}
	r.Add(fmt.Sprintf("%s, adverts every %s: outage", what, interval), bench.Seconds, bound, gaps...)
	return nil
}

// competitors returns a pair of directors for each program that supports the scenario. The agent's comes first. FRR is
// skipped if it is not installed.
func competitors(ctx context.Context, s settings, dir, how string, v virtualRouters) (all []*pair, err error) {
	add := func(p *pair, failure error) {
		if err = errors.Join(err, failure); failure == nil {
			all = append(all, p)
		}
	}
	add(newAgentPair(ctx, s.agent, dir, v))
	if how == failover {
		return all, err
	}
	add(newKeepalivedPair(ctx, dir, v))
	if how != cut {
		return all, err
	}
	if missing := lab.FindFRR(); missing != nil {
		fmt.Fprintln(os.Stderr, "without FRR:", missing)
		return all, err
	}
	add(newFRRPair(ctx, dir, v))
	return all, err
}

// Ways to take the active director out of service.
const (
	cut      = "cut"
	busy     = "busy"
	stop     = "stop"
	failover = "failover"
)

// takeover takes the preferred director out of service, and returns the outage that the client saw. It repeats a run in
// which the client itself was late.
func (p *pair) takeover(ctx context.Context, how string, interval time.Duration) (gap time.Duration, err error) {
	client, err := startPinger(p.Client, virtual(1).Addr())
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, client.close()) }()
	for range retries {
		ctx, cancel := context.WithTimeout(ctx, waitTimeout)
		gap, stall, err := p.takeoverOnce(ctx, client, how, interval)
		cancel()
		// With long intervals the same delay changes the result less. Busy cores delay every process.
		allowed := max(maxStall, interval/50)
		if how == busy {
			allowed = interval / 5
		}
		if err != nil || stall <= allowed {
			return gap, err
		}
		fmt.Fprintf(os.Stderr, "the client was late by %s: measuring again\n", stall)
	}
	return 0, errors.New("this machine is too busy to measure on: the client was never in time")
}

func (p *pair) takeoverOnce(ctx context.Context, client *pinger, how string,
	interval time.Duration,
) (gap, stall time.Duration, err error) {
	if err := p.wire.waitForActive(ctx, 1, bench.Address1(), max(2*interval, 500*time.Millisecond)); err != nil {
		return 0, 0, err
	}
	if err := client.waitForReplies(ctx, enoughReplies); err != nil {
		return 0, 0, err
	}
	client.reset()
	seen, err := p.wire.next(ctx, from(bench.Address1()))
	if err != nil {
		return 0, 0, err
	}
	time.Sleep(time.Until(seen.at.Add(time.Duration(phase * float64(interval)))))
	left := time.Now()
	comeBack, err := p.leave(ctx, how)
	if err != nil {
		return 0, 0, err
	}
	// The other director sends adverts only after it has taken over.
	taken, err := p.wire.next(ctx, from(bench.Address2()))
	if err != nil {
		return 0, 0, err
	}
	if err := client.waitForReplies(ctx, enoughReplies); err != nil {
		return 0, 0, err
	}
	gap, stall = client.result()
	if how == cut {
		// FRR's backup has the virtual MAC and address, too, and replies to pings that the switch floods.
		gap = max(gap, taken.at.Sub(left))
	}
	return gap, stall, comeBack()
}

// leave takes the preferred director out of service. comeBack undoes it.
func (p *pair) leave(ctx context.Context, how string) (comeBack func() error, err error) {
	switch how {
	case stop:
		return func() error { return p.preferred.start(ctx) }, p.preferred.stop()
	case failover:
		a, ok := p.preferred.(*agent)
		if !ok {
			return nil, errors.New("only an agent can be asked to hand over")
		}
		return func() error { return a.failover(ctx, http.MethodDelete) }, a.failover(ctx, http.MethodPost)
	default:
		return p.D1.Host.Restore, p.D1.Host.Isolate()
	}
}
