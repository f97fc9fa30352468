package main

import (
	"context"
	"errors"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

const (
	firstRate, rateFactor = 50_000, 1.2
	// stepLength covers two of the agents' readings of their sockets.
	stepLength = 2500 * time.Millisecond
	// knownConnections keeps the cache below its limit, which is another cause of a warning.
	knownConnections = 100_000
)

// findLimit raises the rate of records until a director reports that it is behind, or the sender itself cannot keep up.
func (p pair) findLimit(ctx context.Context, r *bench.Report) error {
	var sustained float64
	for rate := float64(firstRate); ; rate *= rateFactor {
		sent, err := p.floodAt(ctx, rate)
		behind, statusErr := p.countBehind(ctx)
		if err := errors.Join(err, statusErr, ctx.Err()); err != nil {
			return err
		}

		if behind == 0 {
			sustained = max(sustained, sent)
		}
		if behind > 0 || sent < rate/rateFactor {
			r.Add("direct routing: most records that sync has kept up with", bench.PerSecond, bench.Bound{AtLeast: firstRate}, bench.Ours(sustained))
			r.Add("  directors that were behind at the next rate", bench.Number, bench.Bound{}, bench.Ours(float64(behind)))
			return nil
		}
	}
}

// floodAt returns the rate that it has reached.
func (p pair) floodAt(ctx context.Context, rate float64) (float64, error) {
	const recordsPerCheck = 100
	ctx, cancel := context.WithTimeout(ctx, stepLength)
	defer cancel()

	began := time.Now()
	sent, err := p.flood(ctx, func(n int) int {
		if n%recordsPerCheck == 0 {
			time.Sleep(time.Duration(float64(n)/rate*float64(time.Second)) - time.Since(began))
		}
		return n % knownConnections
	})
	return float64(sent) / time.Since(began).Seconds(), err
}
