package client

import (
	"context"
	"errors"
	"time"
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
		r.patience = trialTimeouts * c.timeout
	}
}

// whileStarting repeats a rejected write for as long as the director says that new servers may still be starting.
func whileStarting(ctx context.Context, call func() error) error {
	began := time.Now()
	for pause := firstRepeat; ; pause = min(2*pause, lastRepeat) {
		err := call()
		rejected, ok := errors.AsType[*Error](err)
		if !ok || time.Since(began) >= rejected.Problem.RetryFor.Std() {
			return err
		}
		select {
		case <-ctx.Done():
			return err
		case <-time.After(pause):
		}
	}
}
