package vrrp

import (
	"net/netip"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/rawsys"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/packet"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/realtime"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/socket"
)

// standingAdverts are the unchanged, periodic adverts of all active routers. The event loop sends them while it sleeps,
// without returning to the Go scheduler.
type standingAdverts struct {
	rawsys.Repeater
	routers []*virtualRouter // the sender of each datagram
	out     []byte
	// latency is Config.WakeupLatency.
	latency *realtime.WakeupLatency
}

// measure makes each sleep a measurement of the wakeup latency.
func (s *standingAdverts) measure(latency *realtime.WakeupLatency) {
	s.latency = latency
	s.MaxWait = realtime.WakeupInterval
}

// batchSize is how many routers share a phase. The last advert of a batch waits for all the others.
const batchSize = 16

// alignPhases makes active routers with the same interval send in one wakeup, which their backups then need too. It only
// ever moves an advert forward, and once routers are in phase they stay so.
func alignPhases(routers []*virtualRouter, now time.Duration) {
	for batch := range slices.Chunk(routers, batchSize) {
		for _, leader := range batch {
			first, _ := leader.machine.Deadline()
			if !leader.machine.Repeats() || first <= now {
				continue
			}

			interval := leader.machine.Parameters().Interval
			for _, r := range batch {
				next, _ := r.machine.Deadline()
				repeatsLater := next > first && r.machine.Repeats()
				if repeatsLater && r.machine.Parameters().Interval == interval {
					r.machine.Repeated(first)
				}
			}
		}
	}
}

// maxSignedAhead is how long before its deadline an advert may be signed, and so the largest error of its timestamp.
const maxSignedAhead = 250 * time.Millisecond

// schedule prepares a router's adverts if possible, and returns when the sleep must end for that router. A signed advert
// can be sent only once, so the sleep ends right after it. The thread then has a whole interval to sign the next one.
func (s *standingAdverts) schedule(r *virtualRouter, deadline, now time.Duration) (until time.Duration) {
	signed := r.authentication.key != nil && r.machine.Repeats()
	switch {
	case signed && deadline-now > maxSignedAhead:
		return deadline - maxSignedAhead
	case !s.add(r, deadline):
		return deadline
	case signed:
		return deadline + 1
	}
	return rawsys.Never
}

// truncate keeps the first n adverts, and the buffers of the rest for reuse.
func (s *standingAdverts) truncate(n int) {
	s.Datagrams = s.Datagrams[:n]
	s.routers = s.routers[:n]
}

// add prepares the adverts of a router whose deadline is given. It returns false if the router has more to do then than to
// send the same advert again.
func (s *standingAdverts) add(r *virtualRouter, deadline time.Duration) bool {
	if !r.machine.Repeats() || r.rivalry.expires != 0 || !r.canSend() {
		return false
	}

	advert := r.advert(r.machine.Parameters().Priority)
	if len(r.transport.peers) == 0 {
		return s.addTo(r, deadline, r.groupPort().conn, packet.MulticastGroup(r.transport.family), advert)
	}

	// If one peer's datagram cannot be prepared, the event loop sends to all peers itself.
	before := len(s.routers)
	for _, peer := range r.transport.peers {
		if !s.addTo(r, deadline, r.port.conn, peer, advert) {
			s.truncate(before)
			return false
		}
	}
	return true
}

func (s *standingAdverts) addTo(r *virtualRouter, deadline time.Duration, conn Conn, to netip.Addr, advert packet.Packet) bool {
	c, ok := conn.(socket.Preparer)
	if !ok {
		return false
	}

	n := len(s.routers)
	s.Datagrams = slices.Grow(s.Datagrams, 1)[:n+1]
	s.routers = append(s.routers, r)

	p := &s.Datagrams[n]
	p.Interval = r.machine.Parameters().Interval
	p.Next = deadline
	p.Early = p.Interval / earlyAdvertShare
	p.SentAt = r.lastAdvert
	p.Sent = &r.sent

	s.out = r.encodeAdvert(s.out, to, advert)
	c.Prepare(&p.Datagram, s.out)
	return true
}

// finish updates the state machines and the measurements after a sleep.
func (s *standingAdverts) finish(late *realtime.Histogram) {
	for i, r := range s.routers {
		r.machine.Repeated(s.Datagrams[i].Next)
	}
	for _, l := range s.Lateness() {
		late.Observe(l)
	}
	if s.latency != nil {
		s.latency.Observe(s.Overslept())
	}
}
