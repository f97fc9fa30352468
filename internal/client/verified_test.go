package client

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestOwnTimeoutAppliesOnlyToStartingServers(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		starting  bool
		own, want time.Duration
	}{
		{true, 0, 2 * time.Minute},
		{true, 10 * time.Minute, 10 * time.Minute},
		{true, 5 * time.Second, 5 * time.Second},
		{false, 10 * time.Minute, 2 * time.Minute},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, began := t.Context(), time.Now()
			if c.own > 0 {
				var cancel context.CancelFunc
				ctx, cancel = context.WithTimeout(WithStartupWait(ctx, c.own), c.own)
				defer cancel()
			}
			var waits []time.Duration
			var ended error
			client := &Client{onWait: func(_ context.Context, w Wait) func(error) {
				waits = append(waits, w.Limit)
				return func(err error) { ended = err }
			}}

			err := client.whileStarting(ctx, "put", func() error {
				select {
				case <-ctx.Done():
					return ctx.Err()
				case <-time.After(3 * time.Second):
					return &Error{Problem: spec.Problem{Type: spec.ProblemRegression, RetryFor: spec.Duration(2 * time.Minute), Starting: c.starting}}
				}
			})
			if took := time.Since(began); !IsRegression(err) || took < c.want || took > c.want+10*time.Second {
				t.Errorf("%+v: %v after %s", c, err, took)
			}
			if len(waits) != 1 || waits[0] != c.want || !IsRegression(ended) {
				t.Errorf("%+v: it reports waits of %v that end with %v", c, waits, ended)
			}
		})
	}
}
