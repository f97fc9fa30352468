package vrrp

import (
	"net/netip"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/election"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Move describes the arrival or departure of an instance's addresses.
type Move struct {
	// These identify the instance, also across a rename.
	Interface       string
	Family          spec.Family
	VirtualRouterID int

	// Peer is the source of the router that the addresses come from or go to. It is the zero Addr if the predecessor has
	// fallen silent, or no successor is known yet.
	Peer netip.Addr
	// Requested means that the addresses leave because of Engine.Failover.
	Requested bool
	// Silence is for how long the predecessor has sent no advert, if that causes the arrival. Otherwise it is 0.
	Silence time.Duration
}

// lastPeer is the sender of the latest advert.
type lastPeer struct {
	source netip.Addr
	// at is the time of that advert. aliveUntil precedes any takeover that the sender's silence causes.
	at, aliveUntil time.Duration
}

func (p *lastPeer) observe(now time.Duration, ev election.Event) {
	if a, isAdvert := ev.(election.Advert); isAdvert {
		*p = lastPeer{source: a.Source, at: now, aliveUntil: now + 2*a.Interval + a.Interval/2}
	}
}

func (p *lastPeer) ifAlive(now time.Duration) netip.Addr {
	if now >= p.aliveUntil {
		return netip.Addr{}
	}
	return p.source
}

func (p *lastPeer) isSilent(now time.Duration) bool { return p.source.IsValid() && now >= p.aliveUntil }

func (r *virtualRouter) moveWith(peer netip.Addr) Move {
	return Move{Interface: r.iface, Family: r.family, VirtualRouterID: int(r.vrid), Peer: peer, Requested: r.machine.FailedOver()}
}

// notifyAcquiring reports the active clients that have taken over since the last pass. That includes one that has lost the
// role too briefly to remove its addresses.
func (a *addressReconciler) notifyAcquiring(active map[client]*desired) {
	var moves []Move
	for c, w := range active {
		if state := a.clients[c]; !state.acquired || state.takeovers != w.takeovers {
			state.acquired, state.takeovers = true, w.takeovers
			moves = append(moves, w.move)
		}
	}

	if len(moves) > 0 {
		a.onAcquiring(moves)
	}
}

// notifyReleasing reports once that an inactive client is about to lose its addresses.
func (a *addressReconciler) notifyReleasing(state *applied, w *desired) {
	if state.acquired {
		a.onReleasing(w.move)
	}
	state.acquired = false
}
