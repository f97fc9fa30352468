package vrrp

import (
	"context"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Election returns this director's part in all elections. The event loop itself responds, so a director whose loop is stuck
// does not pass for active.
func (e *Engine) Election(ctx context.Context) (spec.Election, error) {
	// Readers take turns, so that many of them cannot delay an advert.
	select {
	case e.reading <- struct{}{}:
		defer func() { <-e.reading }()
	case <-ctx.Done():
		return spec.Election{}, context.Cause(ctx)
	}

	result := make(chan spec.Election, 1)
	exited, posted := e.liveLoop.post(func(l *eventLoop) {
		now := l.Now()
		all := make(map[string]spec.ElectionState, len(l.routers))
		for _, r := range l.routers {
			all[r.name()] = r.electionState(now)
		}
		result <- spec.Election{Instances: all}
	})
	if !posted {
		return spec.Election{}, ErrNotRunning
	}

	select {
	case all := <-result:
		return all, nil
	case <-exited:
		return spec.Election{}, ErrNotRunning
	case <-ctx.Done():
		return spec.Election{}, context.Cause(ctx)
	}
}

// electionState is called on the event loop.
func (r *virtualRouter) electionState(now time.Duration) spec.ElectionState {
	p, state := r.machine.Parameters(), r.machine.State()

	// A deaf router has resigned, so no partner may follow it.
	if r.machine.Muted() || p.Deaf {
		state = spec.InstanceFault
	}

	return spec.ElectionState{
		State:           state,
		VirtualRouterID: int(r.vrid),
		SyncGroup:       r.group,
		Priority:        p.Priority,
		Interval:        spec.Duration(p.Interval),
		Interface:       r.iface,
		Source:          p.Primary,
		VIPs:            r.electionVIPs,
		ActiveRouter:    r.machine.ActiveRouter(),
		LastActive:      r.machine.LastActive(),
		Claim:           r.claim(),
		GaveWay:         r.machine.GaveWay(),
		WouldTakeOver:   state == spec.InstanceBackup && r.hold == "" && !r.machine.Unheard(),
		AwaitsSuccessor: r.awaitsSuccessor(),
		SteppedDown:     r.reception.sinceSteppedDown(now),
		Started:         new(spec.Duration(now - r.reception.started)),
		AdvertOverdue:   r.reception.isOverdue(now) || r.machine.Muted(),
		AdvertsBlocked:  r.reception.isBlocked(now),
		Unfit:           r.machine.Unfit(),
	}
}

// awaitsSuccessor reports whether the router has resigned and still has the addresses.
func (r *virtualRouter) awaitsSuccessor() bool {
	_, pending := r.machine.Deadline()
	return pending && r.machine.State() == spec.InstanceInitialize
}

// electionVIPsOf returns the VIPs of an instance as its neighbors see them.
func electionVIPsOf(inst *instance, interfaces map[interfaceFamily]monitoredInterface) []spec.ElectionVIP {
	virtual, _ := inst.spec.VirtualLink()

	all := make([]spec.ElectionVIP, len(inst.vips))
	for i, p := range inst.vips {
		all[i] = spec.ElectionVIP{Address: p.prefix.Addr(), Interface: p.iface, MAC: interfaces[p.on()].hardware}
		if p.iface == virtual.Name {
			all[i].Interface, all[i].MAC = virtual.Parent, virtual.MAC
		}
	}
	return all
}
