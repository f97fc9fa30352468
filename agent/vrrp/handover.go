package vrrp

import (
	"maps"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/election"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Handover is the state of all instances that one process passes to the next, for example during an upgrade. The instances
// continue there without missing an advert. Times are readings of CLOCK_BOOTTIME, which is the same in all processes.
type Handover struct {
	// At is when the instances were suspended.
	At        spec.Duration               `json:"at"`
	Instances map[string]InstanceHandover `json:"instances"`
	// Holds are the expiry times of requested holds, by instance.
	Holds map[string]time.Time `json:"holds,omitempty"`
	// SplitBrainHolds are those of PreventSplitBrain.
	SplitBrainHolds map[string]time.Time `json:"split_brain_holds,omitempty"`
	// Senders are the replay marks of instances with auth_hmac.
	Senders map[string][]SenderMark `json:"senders,omitempty"`
}

// InstanceHandover is the state of one instance.
type InstanceHandover struct {
	Machine election.MachineState  `json:"machine"`
	Shown   spec.VRRPInstanceState `json:"shown"`
	// Announced is set if all announcements are complete, apart from refreshes.
	Announced bool `json:"announced"`
}

// PrepareTakeOver is called before Run. The engine then prepares its instances but does not run them, because another
// process still does. The channel is closed when the engine is ready for TakeOver.
func (e *Engine) PrepareTakeOver() <-chan struct{} {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.started = make(chan struct{})
	e.preparing = true
	return e.started
}

// TakeOver starts the prepared instances with the state from another process. An instance without such a state starts as
// after a crash. When TakeOver returns, adverts are sent from here. The addresses are as the other process left them; the
// caller then calls finish, which reconciles them.
func (e *Engine) TakeOver(h Handover) (finish func(), err error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.loop == nil || !e.preparing {
		return nil, ErrNotRunning
	}

	l := e.loop
	now := l.Now()
	e.preparing = false
	for source, expiries := range (holds{heldOnRequest: h.Holds, heldAgainstSplitBrain: h.SplitBrainHolds}) {
		for name, until := range expiries {
			e.holds[source][name] = until
			time.AfterFunc(time.Until(until), e.Trigger)
		}
	}

	var taken []*virtualRouter
	for name, in := range e.prepared {
		inst := e.instances[name]
		was, handed := h.Instances[name]
		if !handed {
			continue // updateInstances configures those
		}

		// The startup hold does not begin again for an instance that the other process no longer held back.
		inst.holdEnded = !was.Machine.Hold
		if inst.holdEnded {
			in.setHold("")
		}

		// The input was prepared before the holds were known. Without its hold, a backup that receives no adverts would
		// become active immediately.
		if reason := e.holds.reason(name); reason != "" && !in.params.Hold {
			in.setHold(reason)
		}

		r := e.newRouter(name, inst)
		was.Machine = was.Machine.AfterPause(h.At.Std(), now)
		r.restore(was)
		r.authentication.restore(h.Senders[name])

		inst.router = r
		inst.current = in
		taken = append(taken, r)
		l.Post(func() {
			l.routers = append(l.routers, r)
			r.apply(l, l.Now(), *in)
		})
	}

	e.prepared = nil
	l.Flush()
	return func() { e.finishTakeOver(taken, h) }, nil
}

// finishTakeOver passes the addresses to the reconciler and updates all instances.
func (e *Engine) finishTakeOver(taken []*virtualRouter, h Handover) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.loop == nil {
		return
	}

	for _, r := range taken {
		if was := h.Instances[r.name()]; was.Machine.HasAddresses && was.Announced {
			e.reconciler.addAnnounced(r)
		} else {
			e.reconciler.add(r)
		}
	}
	e.updateInstances()
}

// restore sets the state from another process. It is called before the router is shared with other goroutines.
func (r *virtualRouter) restore(was InstanceHandover) {
	r.machine = election.RestoreMachine(was.Machine)

	w := *r.desired.Load()
	w.active = was.Machine.HasAddresses
	r.desired.Store(&w)

	shown := was.Shown
	r.state.Store(&shown)
	r.fault, r.hold = shown.Reason, ""
	if shown.State == spec.InstanceBackup {
		r.fault, r.hold = "", shown.Reason
	}
	r.unchecked = shown.UncheckedFrom != ""
	r.following.Store(r.machine.Following())
}

// Suspend stops all instances so that another process can take them over. Their addresses stay, and the adverts of active
// instances are repeated until a process with the same Timestamps sends them. Suspend returns the state for that process.
//
// The instances do nothing else until Continue. If the engine is stopped first, it exits without notifying other routers.
func (e *Engine) Suspend() (Handover, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.loop == nil {
		return Handover{}, ErrNotRunning
	}

	h := Handover{
		Instances:       make(map[string]InstanceHandover, len(e.instances)),
		Holds:           maps.Clone(e.holds[heldOnRequest]),
		SplitBrainHolds: maps.Clone(e.holds[heldAgainstSplitBrain]),
	}

	e.suspended = true
	announced := e.reconciler.pause()

	l := e.loop
	l.Post(func() {
		l.now = l.Now()
		l.handleAdverts()
		l.suspended = true
		h.At = spec.Duration(l.now)

		for _, r := range l.routers {
			r.suspend(l.now)
			if marks := r.authentication.marks(); marks != nil {
				if h.Senders == nil {
					h.Senders = map[string][]SenderMark{}
				}
				h.Senders[r.name()] = marks
			}
			h.Instances[r.name()] = InstanceHandover{
				Machine:   r.machine.Snapshot(),
				Shown:     *r.state.Load(),
				Announced: announced[r],
			}
		}
	})
	l.Flush()
	return h, nil
}

// Continue undoes Suspend and resumes the instances in this process.
func (e *Engine) Continue() {
	e.mu.Lock()
	defer e.mu.Unlock()
	if !e.suspended {
		return
	}

	e.suspended = false
	if e.loop == nil {
		return
	}

	l := e.loop
	l.Post(func() {
		l.suspended = false
		now := l.Now()
		for _, r := range l.routers {
			r.machine = election.RestoreMachine(r.machine.Snapshot().AfterPause(r.repeater.suspendedAt, now))
		}
	})

	e.reconciler.resume()
	e.updateInstances()
}

// advertRepeater repeats the adverts of an active instance while it is suspended.
type advertRepeater struct {
	suspendedAt time.Duration
	nextAdvert  time.Duration
	lastAdvert  int64 // as in Timestamps, to notice adverts of another process
	done        bool  // another process sends the adverts
}

// repeatDelayShare is the fraction of its interval by which a repeated advert is late. If the other process sends it on
// time, it is not repeated.
const repeatDelayShare = earlyAdvertShare

func (r *virtualRouter) suspend(now time.Duration) {
	interval := r.machine.Parameters().Interval
	deadline, _ := r.machine.Deadline()
	r.repeater = advertRepeater{
		suspendedAt: now,
		nextAdvert:  deadline + interval/repeatDelayShare,
		lastAdvert:  r.lastAdvert.Load(),
		done:        r.machine.State() != spec.InstanceActive || r.machine.Muted(),
	}
}

// repeatAdvert sends an advert if one is due and no other process has sent it.
func (r *virtualRouter) repeatAdvert(l *eventLoop) {
	if r.repeater.done || l.now < r.repeater.nextAdvert {
		return
	}
	if r.lastAdvert.Load() != r.repeater.lastAdvert {
		r.repeater.done = true
		return
	}

	p := r.machine.Parameters()
	r.send(l, p.Priority)
	r.repeater.lastAdvert = r.lastAdvert.Load()

	missed := (l.now - r.repeater.nextAdvert) / p.Interval
	r.repeater.nextAdvert += (missed + 1) * p.Interval
}
