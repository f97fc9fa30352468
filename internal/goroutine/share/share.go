// Package share lets concurrent requests share an expensive read, without giving any of them a result that predates it.
package share

import (
	"context"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// maxWait is how long a read in progress delays the next one, so that a stuck read does not block later callers.
	maxWait = time.Second
	// retention is how long a result stays for requests that arrived before it and are still queued.
	retention = 5 * time.Second
)

// tickets orders arrivals and reads. Two readings of a clock may be equal.
var tickets atomic.Uint64

type arrivalKey struct{}

// Arrive marks the arrival of a request. Any read that starts later is new enough for it.
func Arrive(ctx context.Context) context.Context {
	return context.WithValue(ctx, arrivalKey{}, tickets.Add(1))
}

// Value shares the reads of one value. The zero value is ready to use.
//
// A new read starts only when the last one is superseded or forgotten.
type Value[T any] struct {
	// mu guards last and the creation of expiry, which is never replaced.
	mu   sync.Mutex
	last *read[T]
	// expiry forgets last. Each read postpones it, so that polling causes no extra wakeups.
	expiry *time.Timer
}

// read is one call of the expensive function. It is superseded when it finishes or after maxWait, whichever comes first.
// Its goroutine sets value once, and others may use value only after done is closed.
type read[T any] struct {
	ticket uint64
	// superseded is closed when the next read may start, and done when value is set.
	superseded, done chan struct{}
	value            T
}

// Get returns the result of a read that started after the request arrived, or else after this call. Callers must not modify
// it. The read continues if the context is done, so it has to bound its own time.
func (v *Value[T]) Get(ctx context.Context, get func() T) (value T, err error) {
	arrival, marked := ctx.Value(arrivalKey{}).(uint64)
	if !marked {
		arrival = tickets.Add(1)
	}

	for {
		r := v.join(arrival, get)

		// A read that predates the request is of no use, so wait only until the next one may start.
		newEnough := r.ticket > arrival
		wait := r.superseded
		if newEnough {
			wait = r.done
		}

		select {
		case <-ctx.Done():
			return value, context.Cause(ctx)
		case <-wait:
		}
		if newEnough {
			return r.value, nil
		}
	}
}

// join returns the last read if it is new enough or still delays the next one. Otherwise it starts one.
func (v *Value[T]) join(arrival uint64, get func() T) *read[T] {
	v.mu.Lock()
	defer v.mu.Unlock()

	if r := v.last; r != nil {
		select {
		case <-r.superseded:
			if r.ticket > arrival {
				return r
			}
		default:
			return r
		}
	}

	r := &read[T]{ticket: tickets.Add(1), superseded: make(chan struct{}), done: make(chan struct{})}
	v.last = r
	if v.expiry == nil {
		v.expiry = time.AfterFunc(retention, v.forget)
	}
	v.expiry.Reset(retention)

	go func() {
		supersede := sync.OnceFunc(func() { close(r.superseded) })
		late := time.AfterFunc(maxWait, supersede)
		r.value = get()
		late.Stop()
		supersede()
		close(r.done)
		v.expiry.Reset(retention)
	}()
	return r
}

func (v *Value[T]) forget() {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.last = nil
}
