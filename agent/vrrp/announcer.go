package vrrp

import (
	"net/netip"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/neighbor"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// This file is the part of the addressReconciler that sends announcements.

// packetsPerAnnouncement are a gratuitous request and a reply.
const packetsPerAnnouncement = 2

// announceDue announces new addresses and those whose repetition is due. A client that is no longer active is handled
// in the next pass.
func (a *addressReconciler) announceDue(c client, state *applied) {
	if c.desiredState().quiet {
		state.clearUnannounced()
		state.schedule = announcementSchedule{}
		return
	}
	if state.fulfilled == nil {
		return
	}

	now := time.Now()
	requested := len(state.unannounced) > 0 && !now.Before(state.announceRetry)
	switch {
	case requested && state.first:
		addresses := state.unannounced
		a.announceRequested(c, state)
		a.spend(state, addresses)

	case requested:
		if a.takeTurn(state) {
			a.announceRequested(c, state)
		}

	case state.schedule.isDue(now):
		a.announceScheduled(c, state)

	case !now.Before(state.turn):
		state.turn = time.Time{} // its round has been canceled
	}
}

func (a *addressReconciler) announceRequested(c client, state *applied) {
	now := time.Now()
	err := a.announce(state.unannounced)
	c.attempted(announceVIPs, err)
	if err == nil {
		state.clearUnannounced()
	} else {
		state.announceRetry = now.Add(addressRetry)
	}
	state.schedule.start(now, state.fulfilled.garp)
}

func (a *addressReconciler) announceScheduled(c client, state *applied) {
	if !a.takeTurn(state) {
		state.schedule.due = state.turn
		return
	}

	if !state.schedule.order.planned {
		state.schedule.order = a.planRound(state)
	}

	order, addresses := state.schedule.order, state.fulfilled.addresses
	from, to := state.schedule.nextBatch(time.Now(), len(addresses))
	if from < to {
		// A repetition is not retried, so nothing would clear its failure from the status.
		if err := a.announce(order.batch(addresses, from, to)); err != nil {
			c.warn(announceVIPs.String(), err)
		}
	}
}

func (a *addressReconciler) announce(addresses []placedVIP) error {
	return byInterface(addresses, func(iface string, addresses []netip.Prefix) error {
		return a.addresses.Announce(iface, addrs(addresses))
	})
}

// takeTurn reports whether a client may repeat its announcements now. Otherwise it has a turn reserved.
func (a *addressReconciler) takeTurn(state *applied) bool {
	if state.turn.IsZero() && a.isPaced(state) {
		state.turn = a.budget.ReserveAnnouncements(arpPackets(state.fulfilled.addresses))
	}
	if time.Now().Before(state.turn) {
		return false
	}

	state.turn = time.Time{}
	return true
}

// spend counts a first announcement, which never waits.
func (a *addressReconciler) spend(state *applied, addresses []placedVIP) {
	if !a.isPaced(state) {
		return
	}
	for iface, packets := range arpPackets(addresses) {
		a.budget.Spend(iface, packets)
	}
}

// isPaced reports whether the ARP budget applies to a client. With more than a few VIPs, the first announcements exceed it
// anyway, so the switch must allow more and waiting would only cost traffic.
func (a *addressReconciler) isPaced(state *applied) bool {
	if a.budget == nil || !hasDefaultPace(state.fulfilled.garp) {
		return false
	}

	packets := 0
	for _, other := range a.clients {
		for _, p := range other.addresses {
			packets += packetsPerAnnouncement * neighbor.Cost(p.prefix.Addr())
		}
		if packets > neighbor.AnnouncementLimit {
			return false
		}
	}
	return true
}

// hasDefaultPace reports whether the operator has left the number and the rate of the repetitions to the agent.
func hasDefaultPace(g spec.GARP) bool {
	usual := spec.DefaultGARP()
	return g.Repeat == usual.Repeat && g.Rate == usual.Rate
}

// arpPackets returns the size of an announcement on each interface.
func arpPackets(addresses []placedVIP) map[string]int {
	packets := map[string]int{}
	for _, p := range addresses {
		packets[p.iface] += packetsPerAnnouncement * neighbor.Cost(p.prefix.Addr())
	}
	return packets
}

// nextAnnouncement returns when announceDue has work, or zero.
func (s *applied) nextAnnouncement() time.Time {
	if !s.turn.IsZero() {
		return s.turn
	}
	return earliest(s.schedule.due, s.announceRetry)
}
