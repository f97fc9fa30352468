package client

import (
	"context"
	"time"
)

// Wait describes a call that repeats requests until a director is ready.
type Wait struct {
	// What completes "waiting for".
	Director, What string
	// Limit is 0 if the director ends the wait.
	Limit time.Duration
}

// beginWait reports a wait to Config.OnWait.
func (c *Client) beginWait(ctx context.Context, what string, limit time.Duration) (end func(error)) {
	if c.onWait == nil {
		return func(error) {}
	}
	return c.onWait(ctx, Wait{Director: c.name, What: what, Limit: limit})
}
