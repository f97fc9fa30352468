package vrrp

import (
	"net/netip"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/election"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/packet"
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
	// Silence is for how long the predecessor has not advertised itself as active, if that is long enough to be a failure. Otherwise it is 0.
	Silence time.Duration
}

// lastPeer is the sender of the latest advert.
type lastPeer struct {
	source netip.Addr
	// aliveUntil precedes any takeover that the sender's silence causes.
	aliveUntil time.Duration
	// activeAt is the time of the latest advert that was no resignation, and activeUntil the aliveUntil of that one.
	activeAt, activeUntil time.Duration
}

func (p *lastPeer) observe(now time.Duration, ev election.Event) {
	a, isAdvert := ev.(election.Advert)
	if !isAdvert {
		return
	}

	p.source, p.aliveUntil = a.Source, now+2*a.Interval+a.Interval/2
	if a.Priority != packet.PriorityStop {
		p.activeAt, p.activeUntil = now, p.aliveUntil
	}
}

// silence returns Move.Silence. A router that wakes from a pause may resign before a backup has taken over.
func (p *lastPeer) silence(now time.Duration) time.Duration {
	if p.activeUntil == 0 || now < p.activeUntil {
		return 0
	}
	return now - p.activeAt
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
func (a *addressReconciler) notifyReleasing(c client, state *applied, w *desired) {
	if state.acquired {
		a.onReleasing(w.move)
		state.roleLasts = time.Now().Add(a.roleLinger(c.name()))
	}
	state.acquired = false
}
