package quota

import (
	"context"
	"slices"
	"sync"
)

// Pool is a limited resource, such as request slots or memory. Any account may use all of it, but each one gets its
// guaranteed amount even while the others do. The total therefore stays within the limit plus one guarantee per account.
type Pool struct {
	limit, guaranteed int64

	mu        sync.Mutex
	used      int64
	byAccount map[Account]int64
	// waiting has the calls of Acquire that are blocked, in order of arrival.
	waiting []*waiter
}

type waiter struct {
	account Account
	amount  int64
	granted chan struct{}
}

// NewPool returns an unused pool.
func NewPool(limit, guaranteed int64) *Pool {
	return &Pool{limit: limit, guaranteed: guaranteed, byAccount: map[Account]int64{}}
}

// TryAcquire takes an amount if it is available. The caller must then release it.
func (p *Pool) TryAcquire(a Account, amount int64) bool { return p.TryExchange(a, 0, amount) }

// TryExchange releases what the caller holds, and takes another amount if that is available. A failure releases in the
// same step, so that one of several growing callers always proceeds.
func (p *Pool) TryExchange(a Account, acquired, amount int64) bool {
	p.mu.Lock()
	defer p.mu.Unlock()

	p.add(a, -acquired)
	taken := p.take(a, amount)
	p.grantWaiting()
	return taken
}

// Acquire waits for an amount, or returns an error when the context is done. Without an error, the caller must release it.
func (p *Pool) Acquire(ctx context.Context, a Account, amount int64) error {
	w := &waiter{account: a, amount: amount, granted: make(chan struct{})}
	p.mu.Lock()
	p.waiting = append(p.waiting, w)
	p.grantWaiting()
	p.mu.Unlock()

	select {
	case <-w.granted:
		return nil
	case <-ctx.Done():
	}

	p.mu.Lock()
	defer p.mu.Unlock()
	position := slices.Index(p.waiting, w)
	if position < 0 { // it was granted meanwhile
		return nil
	}
	p.waiting = slices.Delete(p.waiting, position, position+1)
	return ctx.Err()
}

// Release returns an amount.
func (p *Pool) Release(a Account, amount int64) {
	p.mu.Lock()
	defer p.mu.Unlock()

	p.add(a, -amount)
	p.grantWaiting()
}

func (p *Pool) grantWaiting() {
	p.waiting = slices.DeleteFunc(p.waiting, func(w *waiter) bool {
		taken := p.take(w.account, w.amount)
		if taken {
			close(w.granted)
		}
		return taken
	})
}

func (p *Pool) take(a Account, amount int64) bool {
	isGuaranteed := p.byAccount[a]+amount <= p.guaranteed
	fits := p.used+amount <= p.limit
	isOnlyUser := p.used == 0 // otherwise an amount above the limit would never be available
	if !isGuaranteed && !fits && !isOnlyUser {
		return false
	}

	p.add(a, amount)
	return true
}

func (p *Pool) add(a Account, amount int64) {
	p.used += amount
	p.byAccount[a] += amount
	if p.byAccount[a] == 0 {
		delete(p.byAccount, a)
	}
}
