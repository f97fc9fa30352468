package vrrp

import (
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/packet"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/realtime"
)

// overdueAt returns when the advert after this one counts as missed. A quarter of an interval allows for jitter, and leaves
// most of Active_Down_Interval to read the partners.
func (a receivedAdvert) overdueAt() time.Duration { return a.at + a.Interval*5/4 }

// isCurrent reports whether the advert still shows that its sender is active. It is false for the zero value.
func (a receivedAdvert) isCurrent(now time.Duration) bool {
	return a.Priority != packet.PriorityStop && now < a.overdueAt()
}

// reportOverdue reports each router whose advert has become overdue, and returns the time until the next one may be, or
// realtime.Forever. The receiver does this because it wakes for every advert anyway, while a backup's event loop sleeps.
func (r *receiver) reportOverdue(now time.Duration) (next time.Duration) {
	next = realtime.Forever

	for _, p := range r.ports {
		for vrid := range p.listeners {
			to := p.listeners[vrid].Load()
			if to == nil {
				continue
			}

			overdueAt := &to.router.reception.overdueAt
			switch at := overdueAt.Load(); {
			case at == 0:
			case now < time.Duration(at):
				next = shorter(next, time.Duration(at)-now)
			case overdueAt.CompareAndSwap(at, 0):
				to.router.onDoubt()
			}
		}
	}

	return next
}

// shorter returns the shorter of two timeouts, either of which may be realtime.Forever.
func shorter(a, b time.Duration) time.Duration {
	switch realtime.Forever {
	case a:
		return b
	case b:
		return a
	}
	return min(a, b)
}
