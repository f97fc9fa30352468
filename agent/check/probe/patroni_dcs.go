package probe

import (
	"context"
	"sync"
	"sync/atomic"
	"time"
)

// dcsAttempts keeps one lost packet, or one pause of the agent, from looking like a partition.
const dcsAttempts = 2

// ReachesDCS reports whether a majority of the members of Patroni's configuration store (DCS) accept a connection within a
// limit. Their kernels do that even while the DCS stalls or elects a leader.
func (n Patroni) ReachesDCS(ctx context.Context, limit time.Duration) bool {
	for range dcsAttempts {
		if n.api.connectsToMajority(ctx, limit/dcsAttempts) {
			return true
		}
	}
	return false
}

func (a *patroniAPI) connectsToMajority(ctx context.Context, limit time.Duration) bool {
	ctx, cancel := WithTimeout(ctx, limit)
	defer cancel()

	var reached atomic.Int32
	var dials sync.WaitGroup
	for _, endpoint := range a.check.DCSEndpoints {
		dials.Go(func() {
			conn, err := a.dial(ctx, "tcp", endpoint)
			if err == nil {
				_ = conn.Close() // nothing was sent
			}

			// A shortage on this director shows nothing about the network.
			if err == nil || IsLocal(err) {
				reached.Add(1)
			}
		})
	}

	dials.Wait()
	return int(reached.Load()) > len(a.check.DCSEndpoints)/2
}
