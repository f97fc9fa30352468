package share

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// counter returns a read that takes some time, and whose result is its number.
func counter(takes time.Duration) func() int64 {
	var n atomic.Int64
	return func() int64 {
		defer time.Sleep(takes)
		return n.Add(1)
	}
}

func TestCallersShareOnlyReadsThatStartAfterThem(t *testing.T) {
	for takes, wantEnd := range map[time.Duration]time.Duration{maxWait / 2: maxWait, time.Minute: maxWait + time.Minute} {
		synctest.Test(t, func(t *testing.T) {
			var v Value[int64]
			var callers sync.WaitGroup
			read, began := counter(takes), time.Now()
			want := func(n int64) {
				callers.Go(func() {
					if got, err := v.Get(t.Context(), read); got != n || err != nil {
						t.Errorf("got read %d, %v; want read %d", got, err, n)
					}
				})
				synctest.Wait()
			}
			want(1)
			for range 20 {
				want(2)
			}
			if callers.Wait(); time.Since(began) != wantEnd {
				t.Errorf("reads of %s ended after %s, want %s", takes, time.Since(began), wantEnd)
			}
		})
	}
}

func TestQueuedRequestUsesAReadThatEndedMeanwhile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var v Value[int64]
		read, queued := counter(time.Millisecond), Arrive(t.Context())
		for _, step := range []struct {
			ctx   context.Context
			after time.Duration
			want  int64
		}{{t.Context(), 0, 1}, {queued, 0, 1}, {t.Context(), 0, 2}, {queued, 2 * retention, 3}} {
			time.Sleep(step.after)
			if got, _ := v.Get(step.ctx, read); got != step.want {
				t.Errorf("got read %d, want %d", got, step.want)
			}
		}
	})
}

func TestCallerLeavesWhenItsContextIsDone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, err := new(Value[int64]).Get(ctx, counter(time.Minute)); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("got %v", err)
		}
		time.Sleep(time.Minute)
	})
}
