package drain

import (
	"cmp"
	"fmt"
	"time"
)

// comebackTime is how long connections wait for VIPs that may have left by accident, as in a short split brain. It covers
// an election and a preemption at the default interval.
const comebackTime = 10 * time.Second

// MaxStall is how long clients wait for a service that still runs. It outlasts a snapshot, a slow reload or a burst of load.
const MaxStall = 15 * time.Second

// maxErrors replaces MaxStall while the service responds with errors, because each further request then fails instead of waiting.
const maxErrors = 5 * time.Second

// objection is why packets do not seem to reach a former holder. The zero value means that nothing suggests that.
type objection struct {
	reason string
	// patience is how long it has to last, because a reset cannot be undone.
	patience time.Duration
}

// judge returns why the connections have to be reset now, or "".
func (d *drain) judge(v view, released time.Time) string {
	var o objection
	if d.obstacle != "" {
		o = d.objectToWaiting(v)
	} else {
		o = d.objectToPath(v, released)
	}

	if o.reason == "" {
		d.objected = time.Time{}
		return ""
	}

	// Packets that arrive outweigh a partner that cannot be read.
	stillServes := d.obstacle == "" && len(v.unread) > 0 && d.delivery.arrived.After(d.objected)
	if d.objected.IsZero() || stillServes {
		d.objected = time.Now()
	}

	if time.Since(d.objected) < o.patience {
		return ""
	}
	return o.reason
}

// judgeStall returns why the connections of a stalled service have to be reset now, or "". Only the time counts in which
// their clients could have been served elsewhere.
func (d *drain) judgeStall(v view, failure Failure) string {
	holder, found := v.holder()
	successorServes := holder.drain.Holds && !holder.drain.ServiceFails
	if !found {
		successorServes = v.hearsSuccessor() // the clients must not hang because the API fails
	}

	stalls := failure.Stalled && successorServes
	stalledFor := d.stalled.observe(stalls)
	erredFor := d.erred.observe(stalls && failure.Errors)
	if stalledFor >= MaxStall || erredFor >= maxErrors {
		return failure.Reason
	}
	return ""
}

// streak measures for how long a condition has been true without a break.
type streak struct{ since time.Time }

func (s *streak) observe(isTrue bool) time.Duration {
	if !isTrue {
		s.since = time.Time{}
		return 0
	}

	if s.since.IsZero() {
		s.since = time.Now()
	}
	return time.Since(s.since)
}

// objectToWaiting judges a drain with an obstacle, which waits only while the VIPs may come right back.
func (d *drain) objectToWaiting(v view) objection {
	holder, found := v.holder()
	hasSuccessor := found || v.hearsSuccessor()

	switch {
	case d.confirmed:
		return objection{reason: d.obstacle}
	case d.awaitsReturn && hasSuccessor:
		return objection{d.obstacle, MaxStall}
	case holder.drain.Unplanned:
		return objection{d.obstacle, comebackTime}
	case holder.drain.Holds:
		return objection{reason: d.obstacle}
	case hasSuccessor:
		return objection{d.obstacle, announceTime}
	}
	return objection{}
}

// objectToPath judges the way from the holder to this director.
func (d *drain) objectToPath(v view, released time.Time) objection {
	holder, found := v.holder()
	forwarder, forwards := v.forwarder()

	patience := settleTime
	if holder.drain.Unplanned {
		patience = comebackTime
	}

	switch {
	case forwards && holder.drain.ForwardsTo.IsValid():
		d.confirmed = true
		if d.delivery.losesPackets(forwarder, released) {
			return objection{"the network drops the packets that " + forwarder.director + " passes on, as port security or a " +
				"source address check does", announceTime}
		}
		return objection{}

	case holder.drain.Failure != "":
		return objection{holder.director + " cannot pass packets on: " + holder.drain.Failure, patience - settleTime}
	case found && holder.Drain == nil:
		return objection{holder.director + " has no drain_timeout", announceTime}
	case found && !holder.drain.Holds:
		return objection{holder.director + " is active, but has not added the VIPs", comebackTime}
	case !found && !v.hearsSuccessor():
		return objection{} // the VIPs can only come back
	case len(v.unread) > 0:
		successor := cmp.Or(holder.director, v.own.LastActive.String())
		return objection{fmt.Sprintf("no packets arrive from %s, and %s cannot be read", successor, v.unread[0]), comebackTime}
	case found:
		return objection{holder.director + " does not pass packets on, as after a split brain, or if it cannot read this director", patience}
	}
	return objection{fmt.Sprintf("the active router %s is not a known director", v.own.LastActive), patience}
}

// delivery compares the packets that a partner has passed on with those that have arrived.
type delivery struct {
	received uint64
	// arrived is when received last changed.
	arrived time.Time
	// unknown is set once the counter could not be read.
	unknown bool
	// forwardedEarly is the partner's count up to a time at which the first packets must have shown in both counters.
	forwardedEarly *uint64
}

func (d *delivery) observe(received uint64, err error) {
	if err != nil {
		d.unknown = true
	} else if received != d.received {
		d.received, d.arrived = received, time.Now()
	}
}

// losesPackets reports whether a partner passes packets on, and none has ever arrived. Early packets prove nothing, because
// they may have come directly.
func (d *delivery) losesPackets(from counterpart, released time.Time) bool {
	if d.unknown || d.arrived.Sub(released) > announceTime {
		return false
	}

	if d.forwardedEarly == nil || from.read.Sub(released) < 2*announceTime {
		d.forwardedEarly = &from.drain.Forwarded
	}
	return from.drain.Forwarded > *d.forwardedEarly
}
