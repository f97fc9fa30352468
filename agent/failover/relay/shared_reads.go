package relay

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine/share"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	// sharedReadGap is the time between two reads for the API. It is a small part of the shortest advert interval.
	sharedReadGap = 2 * time.Millisecond
	// sharedReadTimeout ends a read of an event loop that is stuck.
	sharedReadTimeout = 5 * time.Second
)

// SharedReads reads this director's elections for the clients of its API. However many they are, they wake the event loop at
// a bounded rate, and a partner does not queue behind them. No result is older than its call. The zero value is ready to use.
type SharedReads struct {
	value share.Value[sharedRead]
	// last is when the last read ended, or nil.
	last atomic.Pointer[time.Time]
}

type sharedRead struct {
	election spec.Election
	err      error
}

// Get returns a result of read, which the caller must not modify.
func (s *SharedReads) Get(ctx context.Context, read func(context.Context) (spec.Election, error)) (spec.Election, error) {
	result, err := s.value.Get(ctx, func() (r sharedRead) {
		if last := s.last.Load(); last != nil {
			time.Sleep(sharedReadGap - time.Since(*last))
		}

		shared, cancel := context.WithTimeout(context.WithoutCancel(ctx), sharedReadTimeout)
		defer cancel()

		r.election, r.err = read(shared)
		s.last.Store(new(time.Now()))
		return r
	})
	if err != nil {
		return spec.Election{}, err
	}
	return result.election, result.err
}
