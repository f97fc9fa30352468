package vrrp

import (
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/neighbor"
)

// A switch that drops excess ARP passes only the beginning of each round. So the addresses of all clients that took over
// together form a ring, and each round begins one stride further. The addresses of that stride are the round's leaders.
const (
	// minStride is how many announcements fit within the default limit of a switch.
	minStride = neighbor.AnnouncementLimit / packetsPerAnnouncement
	// defaultRounds is how many rounds follow a takeover by default. The stride grows so that they cover the ring.
	defaultRounds = 11
	// headStart lets the leaders of one client precede the addresses of another, whose rounds are due slightly earlier.
	headStart = 100 * time.Millisecond
)

// roundOrder is a client's part in one round.
type roundOrder struct {
	planned bool
	// The client begins at the index first, with so many leaders.
	first, leaders int
	// pauses means that the remaining addresses have yet to wait for the leaders of other clients.
	pauses bool
}

// planRound returns the order of a client's next round.
func (a *addressReconciler) planRound(state *applied) roundOrder {
	order := roundOrder{planned: true}
	if !state.sendsARP() || a.isPaced(state) {
		return order
	}
	offset, size := a.placeInRing(state)
	if size <= minStride {
		return order
	}

	stride := max(minStride, (size+defaultRounds-1)/defaultRounds)
	start := (state.schedule.completed + 1) % size * stride % size
	own := len(state.fulfilled.addresses)
	for i := range own {
		distance := (offset + i - start + size) % size
		if distance == 0 {
			order.first = i
		}
		if distance < stride {
			order.leaders++
		}
	}

	// A pause would alter the rate or the refresh interval that the operator has chosen.
	mayPause := hasDefaultPace(state.fulfilled.garp) && state.schedule.refreshes == 0
	order.pauses = mayPause && own < size && order.leaders < own
	return order
}

// placeInRing returns how many addresses of a client's ring precede its own, and how many there are in all.
func (a *addressReconciler) placeInRing(state *applied) (offset, size int) {
	own := state.fulfilled.addresses[0].prefix.Addr()
	for _, other := range a.clients {
		together := other.schedule.started.Sub(state.schedule.started).Abs() < firstRepetition
		if !together || !other.sendsARP() {
			continue
		}

		addresses := other.fulfilled.addresses
		size += len(addresses)
		if addresses[0].prefix.Addr().Less(own) {
			offset += len(addresses)
		}
	}
	return offset, size
}

func (s *applied) sendsARP() bool {
	return s.fulfilled != nil && slices.ContainsFunc(s.fulfilled.addresses, func(p placedVIP) bool { return p.prefix.Addr().Is4() })
}

// batch returns the addresses at the positions from (inclusive) to (exclusive) of the round.
func (o roundOrder) batch(addresses []placedVIP, from, to int) (batch []placedVIP) {
	for i := from; i < to; i++ {
		batch = append(batch, addresses[(o.first+i)%len(addresses)])
	}
	return batch
}
