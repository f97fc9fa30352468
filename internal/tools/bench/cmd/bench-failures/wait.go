package main

import (
	"context"
	"time"
)

// patience limits each wait for a condition.
const patience = 30 * time.Second

func sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-time.After(d):
		return nil
	}
}

// await repeats an attempt, at growing intervals, until it succeeds. It returns the last error if it gives up.
func await(ctx context.Context, attempt func() error) error {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()

	for wait := pace; ; wait = min(2*wait, interval/2) {
		if err := attempt(); err == nil || sleep(ctx, wait) != nil {
			return err
		}
	}
}
