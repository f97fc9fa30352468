// Package goroutine has the two primitives of polling and event loops: a cancelable sleep and a coalescing wakeup.
package goroutine

import (
	"context"
	"time"
)

// Sleep waits for a duration, and returns false if ctx is canceled first.
func Sleep(ctx context.Context, d time.Duration) bool {
	// A timer that is already due can crash Go's race detector in a synctest bubble.
	if d <= 0 {
		return ctx.Err() == nil
	}

	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}

// Wake signals a channel with a buffer of one. It never blocks: if the buffer is full, a wakeup is already pending.
func Wake(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
