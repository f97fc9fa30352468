package drift

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
)

// pass is one call of Loop.Pass.
type pass struct {
	At    time.Duration // since the loop began
	Cause Cause
}

// passes runs a loop for a while, with a request at its start and every hundred milliseconds if requests is set.
func passes(t *testing.T, howLong time.Duration, requests bool, outcome func(n int) Outcome) (got []pass) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), howLong)
		defer cancel()
		wake, began := make(chan struct{}, 1), time.Now()
		wake <- struct{}{}
		var requesting sync.WaitGroup
		defer requesting.Wait()
		if requests {
			requesting.Go(func() { request(ctx, wake) })
		}
		err := Loop{Interval: 100 * time.Second, Wake: wake, Pass: func(_ context.Context, cause Cause) Outcome {
			got = append(got, pass{time.Since(began), cause})
			return outcome(len(got))
		}}.Run(ctx)
		if err != nil {
			t.Error(err)
		}
	})
	return got
}

// request wakes a loop every hundred milliseconds.
func request(ctx context.Context, wake chan<- struct{}) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(100 * time.Millisecond):
		}
		select {
		case wake <- struct{}{}:
		default:
		}
	}
}

func TestLoop_Passes(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		howLong  time.Duration
		requests bool
		outcome  func(n int) Outcome
		want     []pass
	}{
		"on request and at every interval": {
			howLong: 250 * time.Second,
			outcome: func(int) Outcome { return Outcome{Passed: true} },
			want:    []pass{{0, Requested}, {100 * time.Second, Resync}, {200 * time.Second, Resync}},
		},
		"after a failure at longer and longer intervals": {
			howLong: 50 * time.Second,
			outcome: func(int) Outcome { return Outcome{Passed: true, Failed: true} },
			want: []pass{
				{0, Requested}, {time.Second, Resync}, {3 * time.Second, Resync}, {7 * time.Second, Resync},
				{15 * time.Second, Resync}, {31 * time.Second, Resync},
			},
		},
		"once for all requests during a pause": {
			howLong:  5*time.Second + time.Millisecond,
			requests: true,
			outcome:  func(int) Outcome { return Outcome{Passed: true, Pause: 2 * time.Second} },
			want:     []pass{{0, Requested}, {2 * time.Second, Requested}, {4 * time.Second, Requested}},
		},
		"when the next step is due": {
			howLong: 50 * time.Second,
			outcome: func(n int) Outcome {
				if n > 2 {
					return Outcome{Passed: true}
				}
				return Outcome{Passed: true, NextStep: time.Now().Add(3 * time.Second)}
			},
			want: []pass{{0, Requested}, {3 * time.Second, StepDue}, {6 * time.Second, StepDue}},
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if diff := cmp.Diff(tt.want, passes(t, tt.howLong, tt.requests, tt.outcome)); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}
