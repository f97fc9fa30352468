package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

// The guest is idle if it executes fewer than idleInstructions in idlePeriod, which is 2% of its capacity. The period is
// several times as long as the kernel holds a full sync message.
const (
	idlePeriod       = 100 * time.Millisecond
	idleInstructions = 2_000_000
)

// countFor returns what the whole guest executes in a time that begins with some work.
func countFor(ctx context.Context, length time.Duration, work func() error) (int64, error) {
	end := time.Now().Add(length)
	before, err := instructionsSinceBoot()
	if err != nil {
		return 0, err
	}

	if err := work(); err != nil {
		return 0, err
	}
	if _, err := awaitIdle(ctx); err != nil {
		return 0, err
	}

	rest := time.Until(end)
	if rest < 0 {
		return 0, fmt.Errorf("the work takes %s longer than the count of %s", -rest, length)
	}
	if err := lab.Sleep(ctx, rest); err != nil {
		return 0, err
	}

	after, err := instructionsSinceBoot()
	return after - before, err
}

// countUntilIdle returns what the whole guest executes for some work, including what other processes defer.
func countUntilIdle(ctx context.Context, work func() error) (int64, error) {
	before, err := awaitIdle(ctx)
	if err != nil {
		return 0, err
	}

	if err := work(); err != nil {
		return 0, err
	}

	after, err := awaitIdle(ctx)
	return after - before, err
}

// awaitIdle returns the count of instructions once the guest is idle.
func awaitIdle(ctx context.Context) (count int64, err error) {
	ctx, cancel := context.WithTimeoutCause(ctx, time.Minute, errors.New("the guest does not become idle"))
	defer cancel()

	for {
		previous := count
		if count, err = instructionsSinceBoot(); err != nil || count-previous < idleInstructions {
			return count, err
		}
		if err := lab.Sleep(ctx, idlePeriod); err != nil {
			return 0, err
		}
	}
}

// instructionsSinceBoot relies on the guest's clock, which advances by 1 ns per instruction unless the CPU is halted. Only
// /proc/timer_list has the halted time to the nanosecond.
func instructionsSinceBoot() (int64, error) {
	timers, err := os.ReadFile("/proc/timer_list")
	if err != nil {
		return 0, err
	}

	var now, halted int64
	for label, value := range map[string]*int64{"now at": &now, ".idle_sleeptime :": &halted} {
		_, rest, _ := strings.Cut(string(timers), label)
		if _, err := fmt.Sscan(rest, value); err != nil {
			return 0, fmt.Errorf("read %q in /proc/timer_list: %w", label, err)
		}
	}
	return now - halted, nil
}
