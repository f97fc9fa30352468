package connsync

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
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
	file := "/proc/net/udp"
	if s.address.Is6() {
		file += "6"
	}

	for {
		table, err := os.ReadFile(file)
		if err != nil {
			return 0, err
		}
		queued, dropped := socketLoad(string(table), s.port)
		if queued == 0 {
			return dropped, nil
		}

		select {
		case <-ctx.Done():
			return dropped, ctx.Err()
		case <-time.After(drainPoll):
		}
	}
}

// socketLoad sums up the unread bytes and the drops of the sockets on a port.
func socketLoad(table string, port int) (queued, dropped uint64) {
	suffix := fmt.Sprintf(":%04X", port)
	for line := range strings.Lines(table) {
		// sl local_address rem_address st tx_queue:rx_queue tr:when retrnsmt uid timeout inode ref pointer drops
		if f := strings.Fields(line); len(f) >= 13 && strings.HasSuffix(f[1], suffix) {
			_, unread, _ := strings.Cut(f[4], ":")
			bytes, _ := strconv.ParseUint(unread, 16, 64)
			drops, _ := strconv.ParseUint(f[12], 10, 64)
			queued += bytes
			dropped += drops
		}
	}
	return queued, dropped
}
