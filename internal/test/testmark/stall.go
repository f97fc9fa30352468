package testmark

import (
	"context"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"
)

const (
	// MinStall is the shortest delay that counts as a stall. It is enough for a failover at the tests' advertisement intervals.
	MinStall = 500 * time.Millisecond
	// stallTick is how often the delay is measured.
	stallTick = 100 * time.Millisecond
	// stallPrefix begins the line that records a stall in a test binary's output.
	stallPrefix = "=== STALL "
)

// WatchStalls reports how late a timer fires whenever that is at least MinStall, until the context is done.
func WatchStalls(ctx context.Context, report func(time.Duration)) {
	for {
		due := time.Now().Add(stallTick)
		select {
		case <-ctx.Done():
			return
		case <-time.After(stallTick):
		}

		if late := time.Since(due); late >= MinStall {
			report(late)
		}
	}
}

// Stall records that a guest or VM has just stood still, so that the make targets can report it beside a failure. Outside a test
// binary it does nothing.
func Stall(length time.Duration) {
	if testing.Testing() {
		fmt.Fprintf(os.Stderr, "%s%s\n", stallPrefix, length.Round(time.Millisecond))
	}
}

// ParseStall returns the length of the stall that a line of output records.
func ParseStall(line string) (length time.Duration, found bool) {
	text, found := strings.CutPrefix(line, stallPrefix)
	if !found {
		return 0, false
	}

	length, err := time.ParseDuration(strings.TrimSpace(text))
	return length, err == nil
}
