package vrrp

import (
	"slices"
	"sync/atomic"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/election"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/packet"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// reception is what a virtual router knows about the two channels: adverts that it has received, and adverts that were
// relayed from a partner's API. A relayed advert only fills a gap, and never overrides a received one that is newer.
//
// The atomic fields are shared, and the others belong to the event loop.
type reception struct {
	// received is the last advert from the network, and latest the last one from either channel.
	received, latest receivedAdvert
	// relayedSince is the date of the first advert in an unbroken run of relayed ones.
	relayedSince time.Duration

	// standing is that after the last step. Its state began at stateSince.
	standing   standing
	stateSince time.Duration
	// steppedDown is when the router last ceased to hold the VIPs, or 0.
	steppedDown time.Duration
	// started is the time of the first step, and greeted that of the last announcement for a partner's restart.
	started, greeted time.Duration
	// adoptedBy is when partners have had time to receive the adverts of the present configuration.
	adoptedBy time.Duration

	// overdueAt is when the receiver reports that the next advert is missing, or 0 if it expects none.
	overdueAt atomic.Int64
	// blockedUntil is when the evidence for blocked adverts expires.
	blockedUntil atomic.Int64
}

// standing is what partners have to learn promptly if adverts do not reach them.
type standing struct {
	state spec.InstanceState
	// priority is 0 unless the router is active.
	priority uint8
	// holds is set while the router is active or awaits a successor.
	holds bool
}

// Relay passes the state of a partner's instances to the local ones, by their local names, in place of adverts that have not
// arrived. requested is when the request for that state began. The caller must omit an active instance unless the partner
// responds on the VIPs' network. Relay does not block.
func (e *Engine) Relay(requested time.Time, partner map[string]spec.ElectionState) {
	if len(partner) == 0 {
		return
	}

	date := e.scheduler.Now() - time.Since(requested)
	e.liveLoop.post(func(l *eventLoop) {
		if l.suspended {
			return
		}

		for _, r := range l.routers {
			if theirs, has := partner[r.name()]; has {
				r.relay(l, date, theirs)
			}
		}
	})
}

// StayOut keeps unfit instances from taking over, because another host responds for their VIPs. The next call must come within
// the given time. StayOut does not block.
func (e *Engine) StayOut(names []string, within time.Duration) {
	e.liveLoop.post(func(l *eventLoop) {
		for _, r := range l.routers {
			if !l.suspended && slices.Contains(names, r.name()) {
				r.step(l, l.Now(), election.Occupied{Within: within})
			}
		}
	})
}

// relay passes a partner's state to the state machine as an advert of that date, unless the router knows better.
func (r *virtualRouter) relay(l *eventLoop, date time.Duration, theirs spec.ElectionState) {
	c, own, now := &r.reception, r.machine.Parameters(), l.Now()

	// A late "active" would undo a resignation, or the result of an election.
	outdated := c.received.at >= date || c.stateSince > date
	if outdated || !canElect(own, theirs) {
		return
	}

	missesOwnAdverts := theirs.AdvertOverdue && theirs.AdvertsBlocked && date >= c.adoptedBy
	if c.standing.holds && missesOwnAdverts {
		c.blockedUntil.Store(int64(now + own.ActiveDownInterval(own.Interval)))
	}

	advert := receivedAdvert{election.Advert{Source: theirs.Source, Priority: theirs.Priority, Interval: theirs.Interval.Std()}, date}
	switch {
	case theirs.State != spec.InstanceActive:
		if !c.missedResignation(now, date, own, theirs) {
			r.announceAfterRestart(l, date, theirs)
			return
		}
		advert.Priority = packet.PriorityStop

	case c.standing.state == spec.InstanceActive:
		// Responses that are this slow would not keep a backup's timer from expiring, so the VIPs would come and go.
		tooSlow := now-date > advert.Interval*3/2
		heard := c.received.Source == advert.Source && c.received.isCurrent(now)
		if tooSlow || heard {
			return
		}

	case c.isOverdue(now):
		// In version 2, an owner discards all adverts (RFC 3768 §7.1), so their absence is no fault of the network.
		discardsAdverts := own.Version == packet.Version2 && own.Priority == packet.PriorityOwner
		if !discardsAdverts {
			c.noteGap(now, advert, own.ActiveDownInterval(advert.Interval))
		}

	default:
		return
	}

	c.latest = advert
	r.step(l, date, advert.Advert)
}

// announceAfterRestart announces the VIPs once for a partner that has started during this router's term. It may have been
// active in a partition before that, which neither of them can know.
func (r *virtualRouter) announceAfterRestart(l *eventLoop, date time.Duration, theirs spec.ElectionState) {
	c := &r.reception
	holds := c.standing.state == spec.InstanceActive && !r.machine.Muted()
	if !holds || theirs.Started == nil {
		return
	}

	// The clients must not return to a former primary, or leave a third director that this one cannot hear.
	followsAnother := theirs.LastActive.IsValid() && theirs.LastActive != r.machine.Parameters().Primary
	if theirs.Promoted || followsAnother {
		return
	}

	if started := date - theirs.Started.Std(); started > max(c.stateSince, c.greeted) {
		c.greeted = l.Now()
		r.announce(l)
	}
}

// canElect reports whether the protocol can choose between two routers. Two owners both keep their addresses.
func canElect(own election.Parameters, theirs spec.ElectionState) bool {
	distinct := theirs.Source.IsValid() && theirs.Source != own.Primary
	twoOwners := own.Priority == packet.PriorityOwner && theirs.Priority == packet.PriorityOwner
	return distinct && !twoOwners && theirs.Interval > 0
}

// missedResignation reports whether a partner that is not active has left that role without this router noticing.
func (c *reception) missedResignation(now, date time.Duration, own election.Parameters, theirs spec.ElectionState) bool {
	if c.standing.state != spec.InstanceActive {
		lastSeenActive := c.latest.Source == theirs.Source && c.latest.Priority != packet.PriorityStop

		// The vacancy may be filled if this router has been cut off for a whole election, or the partner knows of a successor.
		recent := date-c.latest.at < own.ActiveDownInterval(c.latest.Interval)
		knowsSuccessor := theirs.LastActive.IsValid() && theirs.LastActive != theirs.Source
		return lastSeenActive && recent && !knowsSuccessor && !theirs.Reclaims()
	}

	// Neighbors may have learned the VIPs from the partner, so an active router announces them again. It may never have seen
	// the partner active, because the partner can step down before the first response.
	if theirs.SteppedDown == nil {
		return false
	}

	// The partner has measured that time between the request and now.
	ago := theirs.SteppedDown.Std()
	earliest, latest := date-ago, now-ago

	// A partner that has just learned of this router through the API may still wait for an announcement.
	awaitsAnnouncement := theirs.AdvertOverdue && ago < maxReleaseDelay
	heardItsLastAdvert := c.received.Source == theirs.Source && earliest < c.received.overdueAt()
	if heardItsLastAdvert && !awaitsAnnouncement {
		return false
	}
	return latest >= max(c.stateSince, c.latest.at)
}

// noteGap records a relayed advert of the active router. Adverts count as blocked from the third one in a row, where plain
// VRRP would be about to take over. Occasional packet loss therefore raises no alarm.
func (c *reception) noteGap(now time.Duration, relayed receivedAdvert, downInterval time.Duration) {
	followsRelayed := c.latest != c.received && relayed.at-c.latest.at < downInterval
	if !followsRelayed || c.relayedSince < c.stateSince {
		c.relayedSince = relayed.at
	}

	if relayed.at-c.relayedSince > relayed.Interval*7/4 {
		c.blockedUntil.Store(int64(now + downInterval))
	}
}

// noteNewAdverts discards a holder's evidence that its former adverts were rejected. Backups get a change first, so they may
// reject those adverts until the holder has it too.
func (r *virtualRouter) noteNewAdverts(now, interval time.Duration) {
	if c := &r.reception; c.standing.holds {
		c.adoptedBy = now + interval
		c.blockedUntil.Store(0)
	}
}

// noteReceived records an advert from the network.
func (c *reception) noteReceived(a receivedAdvert) {
	c.received, c.latest = a, a
	c.blockedUntil.Store(0)
}

// isOverdue reports whether a router that is not active lacks a current advert of one that is.
func (c *reception) isOverdue(now time.Duration) bool {
	switch c.standing.state {
	case spec.InstanceActive:
		return false
	case spec.InstanceInitialize:
		return c.standing.holds
	default:
		return !c.received.isCurrent(now)
	}
}

// isBlocked may be called from any goroutine.
func (c *reception) isBlocked(now time.Duration) bool {
	return now < time.Duration(c.blockedUntil.Load())
}

// sinceSteppedDown returns nil if the router has never held the VIPs, or holds them now.
func (c *reception) sinceSteppedDown(now time.Duration) *spec.Duration {
	if c.steppedDown == 0 || c.standing.holds {
		return nil
	}
	return new(spec.Duration(now - c.steppedDown))
}

// noteStanding calls onDoubt if the last step has changed what partners have to know. The router cannot tell whether its
// adverts reach them.
func (r *virtualRouter) noteStanding(l *eventLoop) {
	c := &r.reception

	is := standing{state: r.machine.State(), holds: r.awaitsSuccessor()}
	if is.state == spec.InstanceActive {
		is.priority = r.machine.Parameters().Priority
		is.holds = true
	}
	if r.machine.Muted() {
		is.priority = packet.PriorityStop
	}
	if is == c.standing {
		return
	}

	// The time of the step is too early, because a relayed advert is dated from its request.
	if c.standing == (standing{}) {
		c.started = l.Now()
	}
	if is.state != c.standing.state {
		c.stateSince = l.Now()
	}
	if c.standing.holds && !is.holds {
		c.steppedDown = l.Now()
	}

	c.standing = is
	r.onDoubt()
}

// blockedAdvertsWarning describes blocked adverts from the side of a router in the given state.
func blockedAdvertsWarning(s spec.VRRPInstanceState) spec.Warning {
	what := "the active director's adverts are blocked or rejected, so this director follows it through its API"
	if s.State == spec.InstanceActive {
		what = "this director's adverts are blocked or rejected, so another director follows it through the API"
	}

	return spec.Warning{
		Code:    spec.WarningAdvertsBlocked,
		Message: what + "; if that fails too, both become active",
		Fix: "allow VRRP (IP protocol 112) between the directors in both directions, or use unicast if the network drops " +
			"multicast; lvs-agent doctor finds firewall rules and mismatched settings",
	}
}
