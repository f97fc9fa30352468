package quota

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

var greedy, modest, partner = Account{Credential: "greedy"}, Account{Credential: "modest"}, Account{Partner: "192.0.2.12"}

func TestFullPoolStillGrantsEachAccountItsGuarantee(t *testing.T) {
	p := NewPool(10, 2)
	for i, step := range []struct {
		account Account
		amount  int64
		want    bool
	}{{greedy, 10, true}, {greedy, 1, false}, {modest, 3, false}, {modest, 2, true}, {modest, 1, false}, {partner, 2, true}} {
		if got := p.TryAcquire(step.account, step.amount); got != step.want {
			t.Errorf("step %d: got %t", i, got)
		}
	}

	if p.TryExchange(greedy, 10, 11) || !p.TryAcquire(modest, 6) {
		t.Error("a failed exchange did not release what it held")
	}
	p.Release(modest, 8)
	p.Release(partner, 2)
	if len(p.byAccount) > 0 || !p.TryAcquire(greedy, 11) {
		t.Errorf("an unused pool has the accounts %v, or rejects an amount above its limit", p.byAccount)
	}
}

func TestAccountDoesNotQueueBehindAnother(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := NewPool(1, 1)
		ctx, cancel := context.WithCancel(t.Context())
		var granted atomic.Int64
		for range 3 {
			go func() {
				if p.Acquire(ctx, greedy, 1) == nil {
					granted.Add(1)
				}
			}()
		}
		synctest.Wait()

		if err := p.Acquire(t.Context(), modest, 1); err != nil {
			t.Fatal(err)
		}
		p.Release(greedy, 1)
		synctest.Wait()
		cancel()
		synctest.Wait()

		if granted.Load() != 2 || len(p.waiting) > 0 || p.used != 2 {
			t.Errorf("%d were granted, %d wait, and %d are used", granted.Load(), len(p.waiting), p.used)
		}
	})
}

func TestRateIsDividedExceptForPartners(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const perSecond, seconds = 100, 20
		var r Rate
		var all sync.WaitGroup
		for account, share := range map[Account]int{greedy: perSecond / 2, modest: perSecond / 2, partner: perSecond} {
			all.Go(func() {
				done := 0
				for began := time.Now(); time.Since(began) < seconds*time.Second; done++ {
					wait, _ := r.Reserve(account, 1, perSecond, time.Minute)
					time.Sleep(wait)
				}
				if done < share*seconds || done > share*seconds+2*perSecond {
					t.Errorf("%v did %d units in %d s, want %d per second", account, done, seconds, share)
				}
			})
		}
		all.Wait()
	})
}
