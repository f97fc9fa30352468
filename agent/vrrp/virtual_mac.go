package vrrp

import (
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/election"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/packet"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// With a virtual MAC, an advert moves the traffic: switches learn the MAC from it, and the predecessor stops serving. This file
// keeps the adverts of a planned move from directing packets to a router that would drop them.

// A first advert waits for at most a share of the interval, because a predecessor that has resigned returns after two.
const firstAdvertShare, maxFirstAdvertDelay = 4, 250 * time.Millisecond

// The pause between the repetitions of a first advert doubles from the first to the last value.
const firstRepeatPause, lastRepeatPause = 5 * time.Millisecond, 160 * time.Millisecond

// advertise carries out the SendAdvert among the actions of a step.
func (r *virtualRouter) advertise(l *eventLoop, now time.Duration, priority uint8, actions []election.Action) {
	if r.virtualPort == nil || priority == packet.PriorityStop {
		r.send(l, priority)
		return
	}

	p := r.machine.Parameters()
	yields := slices.Contains(actions, election.Action(election.ReleaseAfterTakeover{}))
	acquires := slices.Contains(actions, election.Action(election.Acquire{}))
	isPlannedMove := acquires && p.Partners > 0 && r.lastPeer.ifAlive(now).IsValid()

	// During a delay, a third director might take over too, and a superseded database would keep its clients.
	mayWait := p.Partners == 1 && !p.MayBeFenced

	switch {
	case yields:
		// This last advert must not take the virtual MAC back from the successor.
		r.sendFrom(l, r.port, priority)
	case isPlannedMove && mayWait:
		r.advertiseWhenInService(l)
	case isPlannedMove:
		r.send(l, priority)
		r.advertiseWhenInService(l)
	default:
		r.send(l, priority)
	}
}

// advertiseWhenInService sends an advert once the addresses are in service, and repeats it. The predecessor responds to ARP and NDP
// until its drain is set up, and each response would otherwise take the MAC back for the rest of an interval.
func (r *virtualRouter) advertiseWhenInService(l *eventLoop) {
	inService := make(chan struct{}, 1)
	r.inService = inService
	limit := min(r.machine.Parameters().Interval/firstAdvertShare, maxFirstAdvertDelay)

	advertise := func() {
		p := r.machine.Parameters()
		advertises := r.machine.State() == spec.InstanceActive && !p.Deaf && !l.suspended
		if r.inService == inService && advertises {
			r.send(l, p.Priority)
		}
	}

	l.waiters.Go(func() {
		select {
		case <-inService:
		case <-time.After(limit):
		}
		l.Post(advertise)

		for pause := firstRepeatPause; pause <= lastRepeatPause; pause *= 2 {
			select {
			case <-l.Done():
				return
			case <-time.After(pause):
				l.Post(advertise)
			}
		}
	})
}
