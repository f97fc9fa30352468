package lab

import (
	"context"
	"sync"
	"time"
)

// Patience is the timeout for events that should happen immediately. It is generous because other tests may load the host,
// and is not a performance requirement.
const Patience = 2 * time.Minute

// PollInterval is the usual pause between attempts. It is longer in a guest, where polling takes the only CPU from the
// programs under test.
func PollInterval() time.Duration {
	if IsGuest() {
		return 100 * time.Millisecond
	}
	return 20 * time.Millisecond
}

// Eventually waits until a condition holds, or fails the test.
func Eventually(t TB, what string, condition func() bool) {
	t.Helper()
	Poll(t, PollInterval(), what, condition)
}

// Poll is Eventually with a given pause between attempts. Use it for a long wait on an expensive condition, which would
// otherwise keep a guest's only CPU busy.
func Poll(t TB, pause time.Duration, what string, condition func() bool) {
	t.Helper()
	for deadline := time.Now().Add(Patience); !condition(); time.Sleep(pause) {
		if time.Now().After(deadline) {
			t.Fatalf("waited %s in vain until %s", Patience, what)
		}
	}
}

// Background runs a task until stop or the end of the test. An error of the task fails the test.
func Background(t TB, task func(context.Context) error) (stop func()) {
	t.Helper()
	ctx, cancel := context.WithCancel(context.WithoutCancel(t.Context()))
	var running sync.WaitGroup
	running.Go(func() {
		if err := task(ctx); err != nil {
			t.Errorf("%v", err)
		}
	})
	stop = func() {
		cancel()
		running.Wait()
	}
	t.Cleanup(stop)
	return stop
}
