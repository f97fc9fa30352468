package main

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

const (
	samplePeriod = 250 * time.Millisecond
	// maxMemory has room for a full cache, a transfer and full queues.
	maxMemory = 250e6
)

func (p pair) measure(ctx context.Context, r *bench.Report, duration time.Duration) error {
	if behind, err := p.countBehind(ctx); behind > 0 || err != nil {
		return errors.Join(errors.New("the control fails: sync must not be behind before the overload"), err)
	}

	var longestGap atomic.Int64
	if err := p.watchAdverts(&longestGap); err != nil {
		return err
	}

	flooding, cancel := context.WithTimeout(ctx, duration)
	defer cancel()

	var tasks errgroup.Group
	var connections int
	var reported time.Duration
	tasks.Go(func() (err error) {
		connections, err = p.flood(flooding, func(n int) int { return n })
		return err
	})
	tasks.Go(func() (err error) {
		reported, err = p.timeUntilBehind(ctx, len(p.Directors))
		return err
	})

	firstHalf := p.peakMemory(flooding, duration/2)
	secondHalf := p.peakMemory(flooding, duration/2)
	if err := tasks.Wait(); err != nil {
		return err
	}

	recovered, err := p.timeUntilBehind(ctx, 0)
	if err != nil {
		return err
	}

	r.Add(fmt.Sprintf("overload for %s: new connections", duration), bench.PerSecond, bench.Bound{}, bench.Ours(float64(connections)/duration.Seconds()))
	r.Add("  peak memory of an agent in the first half", bench.Bytes, bench.Bound{Below: maxMemory}, bench.Ours(firstHalf))
	r.Add("  peak memory of an agent in the second half", bench.Bytes, bench.Bound{Below: maxMemory}, bench.Ours(secondHalf))
	r.Add(fmt.Sprintf("  longest gap between %s adverts", advertInterval), bench.Seconds,
		bench.Bound{AtLeast: advertInterval.Seconds() / 2, Below: 2 * advertInterval.Seconds()}, // without adverts, the gap is 0
		bench.Ours(time.Duration(longestGap.Load()).Seconds()))
	r.Add("  time until both directors report it", bench.Seconds, bench.Bound{Below: 5}, bench.Ours(reported.Seconds()))
	r.Add("  time from its end until neither does", bench.Seconds, bench.Bound{}, bench.Ours(recovered.Seconds()))
	return nil
}

// watchAdverts records the longest time between two adverts on the network.
func (p pair) watchAdverts(longestGap *atomic.Int64) error {
	const vrrp = 112
	var fd int
	err := p.Client.Do(func() (err error) {
		fd, err = bench.TimedTap("eth0", vrrp)
		return err
	})
	if err != nil {
		return err
	}

	var last time.Time
	go bench.ReceiveTimed(fd, func(at time.Time, _ []byte) { // runs until exit, because the read cannot be interrupted
		if !last.IsZero() {
			longestGap.Store(max(longestGap.Load(), int64(at.Sub(last))))
		}
		last = at
	})
	return nil
}

func (p pair) peakMemory(ctx context.Context, period time.Duration) float64 {
	var peak int64
	for end := time.Now().Add(period); time.Now().Before(end) && lab.Sleep(ctx, samplePeriod) == nil; {
		peak = max(peak, bench.Resident(p.D1.PID()), bench.Resident(p.D2.PID()))
	}
	return float64(peak)
}

// timeUntilBehind waits until exactly that many directors report that sync is behind.
func (p pair) timeUntilBehind(ctx context.Context, directors int) (time.Duration, error) {
	const limit = 2 * time.Minute
	for began := time.Now(); time.Since(began) < limit; time.Sleep(samplePeriod) {
		if behind, err := p.countBehind(ctx); behind == directors || err != nil {
			return time.Since(began), err
		}
	}
	return 0, fmt.Errorf("want %d directors behind within %s:\n%s%s", directors, limit, p.D1.Log(), p.D2.Log())
}
