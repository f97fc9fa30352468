package peers

import (
	"context"
	"fmt"
	"iter"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/state/event"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/snapshot"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Self responds for this director as a client does for another one.
type Self struct {
	Snapshots *snapshot.Cache
	Log       *event.Log
	// Degraded is why the director has no snapshot, or nil.
	Degraded error
	// Revocations returns the director's unfinished revocations.
	Revocations func(context.Context) spec.Warnings
}

// UnfinishedRevocations implements Director.
func (s Self) UnfinishedRevocations(ctx context.Context) (spec.Warnings, error) {
	return s.Revocations(ctx), nil
}

// Status implements Director.
func (s Self) Status(ctx context.Context) (*spec.Status, error) {
	return new(s.Snapshots.ReadStatus(ctx)), nil
}

// PollSnapshot implements Director. It always returns the snapshot.
func (s Self) PollSnapshot(ctx context.Context, _ string, maxStale bool) (*spec.Snapshot, string, error) {
	switch {
	case s.Degraded != nil:
		return nil, "", fmt.Errorf("it is degraded: %w", s.Degraded)
	case maxStale:
		return s.Snapshots.Recent(ctx).Body, "", nil
	}
	return s.Snapshots.Current(ctx, time.Now()).Body, "", nil
}

// Events implements Director. It skips the events that a slow reader has missed.
func (s Self) Events(ctx context.Context, since uint64) iter.Seq2[spec.Event, error] {
	return func(yield func(spec.Event, error) bool) {
		for ctx.Err() == nil {
			events, more, ok := s.Log.Read(since)
			if !ok {
				since = s.Log.Status().Revision
				continue
			}

			for _, e := range events {
				since = e.Revision
				if !yield(e, nil) {
					return
				}
			}
			if len(events) > 0 {
				continue
			}

			select {
			case <-ctx.Done():
			case <-more:
			}
		}
	}
}
