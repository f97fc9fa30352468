package bgp

import (
	"context"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/backoff"
)

const (
	minConfirmPoll, maxConfirmPoll = 5 * time.Millisecond, 250 * time.Millisecond
	// confirmTimeout covers three retransmissions, and is below the shortest hold time.
	confirmTimeout = 2 * time.Second
)

// confirm counts a session as established once the router's TCP has acknowledged all that was sent. BGP has no such
// acknowledgment: the speaker needs only the router's KEEPALIVE, which also comes if the router drops the speaker's. FRR
// does that with TTL security, which it applies to a connection after accepting it.
func (n *neighbor) confirm(ctx context.Context, conn Conn) (confirmed bool) {
	since := time.Now()
	polls := backoff.Doubling{First: minConfirmPoll, Max: maxConfirmPoll}
	for pause := polls.First; ; pause = polls.After(pause) {
		wait(ctx, pause)

		switch {
		case ctx.Err() != nil:
			return false
		case conn.Acknowledged():
			n.report(Session{Established: true})
			return true
		case time.Since(since) > confirmTimeout:
			n.report(Session{Reason: whyUnconfirmed(n.config.Peer), unconfirmed: true})
		}
	}
}

// awaitConfirmation delays a trial while a session awaits its confirmation. Routers install routes sooner than they
// acknowledge them, so such a session may carry traffic that the trial has to protect.
func (a *Announcer) awaitConfirmation(ctx context.Context) {
	confirming := func() bool {
		for _, s := range a.Speaker.Peers() {
			if s.confirming {
				return true
			}
		}
		return false
	}
	if !confirming() {
		return
	}

	ctx, cancel := context.WithTimeout(ctx, confirmTimeout)
	defer cancel()
	for confirming() && ctx.Err() == nil {
		wait(ctx, trialPoll)
	}

	a.Sync()
}
