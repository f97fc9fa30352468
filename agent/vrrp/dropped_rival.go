package vrrp

import (
	"sync/atomic"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/packet"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// droppedRivalPoll is how often an active router checks whether a droppedRival is gone. It also bounds the rate of
// announcements that unauthenticated adverts can cause.
const droppedRivalPoll = 100 * time.Millisecond

// droppedRival is another active router whose adverts are dropped, such as a former unicast peer. The state machine does not
// know of it, but neighbors may have learned the VIPs from it, and would lose traffic until their entries expire. So the VIPs are
// announced when it leaves. Announcing them earlier would pass the clients back and forth between the two routers.
type droppedRival struct {
	// goneAt is when the rival counts as gone unless it sends another advert.
	goneAt  atomic.Int64
	watched atomic.Bool
	// watch calls Engine.watchDroppedRival, and does not block.
	watch func()
}

// noteDroppedRival takes an advert that was dropped because of a mismatch.
func (to *listener) noteDroppedRival(m Mismatch, d packet.Datagram, now time.Duration) {
	sharesVIPs := m != "" && m != MismatchVirtualRouterID
	if !sharesVIPs || len(d.Message) < packet.HeaderLen || to.router.state.Load().State != spec.InstanceActive {
		return
	}

	goneAt := now
	if priority := d.Message[2]; priority != packet.PriorityStop {
		goneAt += to.own.ActiveDownInterval(to.own.Interval)
	}
	rival := &to.router.droppedRival
	rival.goneAt.Store(int64(goneAt))
	if !rival.watched.Swap(true) {
		rival.watch()
	}
}

// watchDroppedRival announces the VIPs of an active router once its droppedRival is gone. It does not block.
func (e *Engine) watchDroppedRival(r *virtualRouter) {
	time.AfterFunc(droppedRivalPoll, func() {
		if e.scheduler.Now() < time.Duration(r.droppedRival.goneAt.Load()) {
			e.watchDroppedRival(r)
			return
		}
		r.droppedRival.watched.Store(false)

		e.mu.Lock()
		defer e.mu.Unlock()
		if l := e.loop; l != nil && !e.suspended {
			l.Post(func() {
				if r.machine.State() == spec.InstanceActive {
					r.announce(l)
				}
			})
		}
	})
}
