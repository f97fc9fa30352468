package connsync

import (
	"context"
	"net/netip"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine/longlock"
)

const (
	// feedBudget is how much may wait for the backup daemon, whose socket holds about 200 KB. The kernel charges each message about
	// twice its size, and messageOverhead.
	feedBudget, messageOverhead = 96 << 10, 1 << 10
)

// relay is the Network of derived sync. The kernel's daemons talk only to the agent, on the loopback interface. Each agent reads a
// stream from each partner's API, and trusts it because it has verified that partner. So nobody can push a record.
type relay struct {
	// daemons has this host's master daemon as its sender, and its backup daemon as the receiver of Send.
	daemons  Network
	syncID   uint8
	services *services
	outbox   *outbox
	links    *links

	// feeding guards the remaining fields. unread estimates the memory of the messages that the backup daemon may not have read.
	feeding  longlock.Mutex
	unread   int
	filtered []byte
}

// Listen implements Network.
func (r *relay) Listen(ctx context.Context, handle func([]byte, Arrival)) error {
	readers, ctx := errgroup.WithContext(ctx)

	readers.Go(func() error {
		var own []byte
		return r.daemons.Listen(ctx, func(message []byte, _ Arrival) {
			// The master daemon also reports the connections of other programs.
			r.services.mu.RLock()
			own = filtered(own, message, r.syncID, (&filter{services: r.services}).covers)
			r.services.mu.RUnlock()

			if len(own) > 0 {
				r.outbox.add(own)
				handle(own, Sent)
			}
		})
	})

	readers.Go(func() error {
		r.links.run(ctx, func(message []byte, how Arrival) {
			if how == Resumed {
				r.outbox.expectReader() // a partner that is read tries to read in return
			}

			// The cache comes first, so that neither a replay nor the return of a server misses the records.
			handle(message, how)
			if how == Received && r.feed(ctx, message) != nil {
				handle(nil, Unfed)
			}
		})
		return nil
	})

	return readers.Wait()
}

// Send implements Network.
func (r *relay) Send(message []byte) error {
	r.outbox.add(message)
	return nil
}

// Feed implements Network.
func (r *relay) Feed(ctx context.Context, messages [][]byte) error {
	for _, message := range messages {
		if err := r.feed(ctx, message); err != nil {
			return err
		}
	}
	return r.daemons.Feed(ctx, nil)
}

// feed gives the backup daemon the records of a message whose servers are in the table. It waits while the daemon is busy, which
// slows the partner's stream down.
func (r *relay) feed(ctx context.Context, message []byte) error {
	if _, isControl := parseControl(message, r.syncID); isControl {
		return nil
	}

	r.feeding.Lock()
	defer r.feeding.Unlock()

	cost := 2*len(message) + messageOverhead
	if r.unread+cost > feedBudget {
		if err := r.daemons.Feed(ctx, nil); err != nil {
			return err
		}
		r.unread = 0
	}

	r.services.mu.RLock()
	defer r.services.mu.RUnlock()
	r.filtered = filtered(r.filtered, message, r.syncID, (&filter{services: r.services}).mayFeed)
	if len(r.filtered) == 0 {
		return nil
	}

	r.unread += cost
	return r.daemons.Send(r.filtered)
}

// WatchOpenings implements Network.
func (r *relay) WatchOpenings(ctx context.Context, servers Servers, report func(Opening)) error {
	return r.daemons.WatchOpenings(ctx, servers, report)
}

// DropStrays implements Network.
func (r *relay) DropStrays(services []netip.AddrPort, lasts time.Duration) error {
	return r.daemons.DropStrays(services, lasts)
}

// HoldStrays implements Network.
func (r *relay) HoldStrays(services []netip.AddrPort) (HeldStrays, error) {
	return r.daemons.HoldStrays(services)
}

// Load implements Network.
func (r *relay) Load() (Load, error) { return r.daemons.Load() }

// Close implements Network.
func (r *relay) Close() error {
	r.outbox.close()
	return r.daemons.Close()
}
