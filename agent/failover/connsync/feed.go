package connsync

import (
	"context"
	"errors"
	"fmt"
	"time"
)

const (
	feedAttempts = 3
	drainPoll    = time.Millisecond
	drainTimeout = 10 * time.Second
)

// Feed implements Network. The daemon does not acknowledge anything, but /proc shows the queue and the drops of its socket.
func (s *sockets) Feed(ctx context.Context, messages [][]byte) error {
	ctx, cancel := context.WithTimeout(ctx, drainTimeout)
	defer cancel()
	s.feeding.Store(true)
	defer s.feeding.Store(false)

	before, err := s.awaitDrained(ctx)
	if len(messages) == 0 {
		return err
	}

	for attempt := 0; err == nil && attempt < feedAttempts; attempt++ {
		for _, m := range messages {
			if err := s.sendFrom(s.feeder, m); err != nil {
				return fmt.Errorf("send connections to the kernel: %w", err)
			}
		}

		// The daemon has read every message if the count of drops is unchanged.
		var after uint64
		after, err = s.awaitDrained(ctx)
		if after == before {
			return err
		}
		before = after
	}

	return errors.Join(errors.New("the kernel's backup daemon cannot keep up"), err)
}

// awaitDrained waits until the sockets on the sync port have read everything, and returns how much they have dropped.
func (s *sockets) awaitDrained(ctx context.Context) (dropped uint64, _ error) {
	for {
		member, daemon, err := s.udpLoad()
		dropped = member.Dropped + daemon.Dropped
		if err != nil || member.Queued+daemon.Queued == 0 {
			return dropped, err
		}

		select {
		case <-ctx.Done():
			return dropped, ctx.Err()
		case <-time.After(drainPoll):
		}
	}
}
