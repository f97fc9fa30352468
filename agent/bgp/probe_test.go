package bgp

import (
	"context"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/osrg/gobgp/v4/pkg/packet/bgp"

	"github.com/lvs-director/terraform-provider-lvs/agent/bgp/internal/session"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Each router has a session with the director, so it closes the probe's connection with a Cease.
func TestExchangeOpen_ReportsWhetherTheRouterHasReadOurOpen(t *testing.T) {
	routersOpen, err := session.Config{Peer: spec.BGPPeer{Address: otherRouter.Address, LocalAS: otherRouter.RemoteAS}, ID: otherRouter.Address}.Open()
	if err != nil {
		t.Fatal(err)
	}
	cease := bgp.NewBGPNotificationMessage(bgp.BGP_ERROR_CEASE, bgp.BGP_ERROR_SUB_CONNECTION_COLLISION_RESOLUTION, nil)
	receives := func(c net.Conn, within time.Duration) bool {
		ctx, cancel := context.WithTimeout(context.Background(), within)
		defer cancel()
		_, err := readMessage(ctx, c)
		return err == nil
	}
	for name, router := range map[string]struct {
		// begin runs before the Cease, and reports whether the router gets that far.
		begin     func(net.Conn) bool
		responded bool
	}{
		"speaks first": {func(c net.Conn) bool { return session.Write(c, routersOpen) == nil && receives(c, time.Millisecond) }, true},
		"is busy, and discards its OPEN if ours overtakes it": {func(c net.Conn) bool {
			return receives(c, 200*time.Millisecond) || session.Write(c, routersOpen) == nil && receives(c, dialTimeout)
		}, true},
		"waits for our OPEN":            {func(c net.Conn) bool { return receives(c, dialTimeout) && session.Write(c, routersOpen) == nil }, true},
		"rejects the connection unread": {func(net.Conn) bool { return true }, false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ours, theirs := net.Pipe()
				defer func() { _ = ours.Close() }()
				go func() {
					if router.begin(theirs) {
						_ = session.Write(theirs, cease)
					}
					_ = theirs.Close()
				}()
				ctx, cancel := context.WithTimeout(t.Context(), dialTimeout)
				defer cancel()
				got, responded := exchangeOpen(ctx, ours, otherRouter, otherRouter.Address.Next())
				if got != (probeResult{collides: true}) || responded != router.responded {
					t.Errorf("result %+v, responded %t; want a collision, responded %t", got, responded, router.responded)
				}
			})
		})
	}
}
