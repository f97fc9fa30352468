package client

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/backoff"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
)

const (
	verifyHeader = "Verify-Change"
	// trialTimeouts multiplies the timeout of a verified write, which waits for health checks or BGP sessions.
	trialTimeouts = 4
	// A rejected write is repeated after pauses that grow from firstRepeat to lastRepeat.
	firstRepeat = 250 * time.Millisecond
	lastRepeat  = 4 * time.Second
)

// verify makes a request a verified write.
func (c *Client) verify(r *request) {
	r.header.Set(verifyHeader, "true")
	if !r.query.Has("dry_run") {
		r.minTimeout = trialTimeouts * c.timeout
	}
}

type startupWaitKey struct{}

// WithStartupWait sets how long verified writes wait for new servers, in place of the director's default.
func WithStartupWait(ctx context.Context, wait time.Duration) context.Context {
	return context.WithValue(ctx, startupWaitKey{}, wait)
}

// whileStarting repeats a rejected write for as long as new servers may still be starting.
func (c *Client) whileStarting(ctx context.Context, op string, call func() error) (result error) {
	began := time.Now()
	end := func(error) {}
	defer func() { end(result) }()

	var last error
	repeats := backoff.Doubling{First: firstRepeat, Max: lastRepeat}
	for pause := repeats.First; ; pause = repeats.After(pause) {
		err := call()
		rejected, ok := errors.AsType[*Error](err)
		if !ok {
			// If the context expires during a repetition, the previous rejection explains why it took so long.
			interrupted := err != nil && ctx.Err() != nil
			if interrupted && last != nil {
				return last
			}
			return err
		}

		wait := rejected.Problem.RetryFor.Std()
		if own, set := ctx.Value(startupWaitKey{}).(time.Duration); set && rejected.Problem.Starting {
			wait = own
		}
		rejected.RepeatedFor = wait
		if time.Since(began) >= wait {
			return err
		}

		if last == nil {
			end = c.beginWait(ctx, fmt.Sprintf("the trial of %q to pass", op), wait)
		}
		last = err
		if !goroutine.Sleep(ctx, pause) {
			return err
		}
	}
}

// TripsTracker reports whether a director rejected a write because one of its trackers would fail.
func TripsTracker(err error) bool {
	rejected, ok := errors.AsType[*Error](err)
	return ok && rejected.Problem.TripsTracker
}
