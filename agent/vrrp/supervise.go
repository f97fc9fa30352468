package vrrp

import (
	"context"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/support/housekeeping"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
)

const (
	// pollInterval is how often the instances are verified if one needs polling or has changed, and verifyInterval how often otherwise.
	pollInterval   = housekeeping.Interval
	verifyInterval = 12 * pollInterval
	// hintGap is the minimum time between checks that hints trigger. Hints come in bursts, partly because of addresses that
	// the engine adds itself.
	hintGap = 100 * time.Millisecond
)

// supervise updates the instances when interfaces or tracked objects may have changed. It returns when ctx is done or the
// event loop exits.
func (e *Engine) supervise(ctx context.Context, hints <-chan struct{}, ended <-chan error) error {
	poll := housekeeping.Next(pollInterval)
	verify := housekeeping.Next(verifyInterval)

	// Only hints pause during hintGap. The result of a tracker must not wait, because it may move a VIP.
	nextHint := hints
	var gap <-chan time.Time

	for {
		select {
		case <-ctx.Done():
			return nil
		case err := <-ended:
			return err
		case <-e.trigger:
			e.update()
		case <-poll:
			poll = housekeeping.Next(pollInterval)
			if e.needsPolling() || e.polledStateHasChanged() {
				e.verify()
			}
		case <-verify:
			verify = housekeeping.Next(verifyInterval)
			e.verify()
		case <-nextHint:
			e.verify()
			nextHint, gap = nil, time.After(hintGap)
		case <-gap:
			nextHint = hints
		}
	}
}

// needsPolling reports whether the kernel has to be read. It reports changes of interfaces and addresses, which is all that a
// plain, working instance needs from it.
func (e *Engine) needsPolling() bool {
	e.mu.Lock()
	defer e.mu.Unlock()

	for _, inst := range e.instances {
		in := inst.current
		working := in != nil && in.fault == "" && in.hold == ""
		if !working || !in.plain {
			return true
		}
	}
	return e.unwatched.Load() || e.filterErr != nil
}

// polledState is what an instance's input takes from other components. It may change without a Trigger, as when a result
// expires, and is much cheaper to read than the kernel.
type polledState struct {
	results                 []TrackResult
	restarting, mayBeFenced bool
	leavesAfterPause        bool
	partners                int
}

func (s polledState) equal(other polledState) bool {
	sameTrackers := slices.Equal(s.results, other.results) && s.restarting == other.restarting && s.mayBeFenced == other.mayBeFenced
	return sameTrackers && s.partners == other.partners && s.leavesAfterPause == other.leavesAfterPause
}

func (e *Engine) readPolledState(name string, inst *instance) polledState {
	return polledState{
		restarting:  e.awaitsRestart(inst.spec),
		mayBeFenced: e.MayFence(inst.spec),
		partners:    e.PartnerCount(),
		results:     e.trackResults(inst),

		leavesAfterPause: e.LeavesAfterPause(name),
	}
}

// polledStateHasChanged compares each instance with its last update. That also renews the tracker results that are kept for
// a restart.
func (e *Engine) polledStateHasChanged() bool {
	e.mu.Lock()
	defer e.mu.Unlock()

	// The kept results belong to the next process now.
	if e.suspended {
		return false
	}

	for name, inst := range e.instances {
		if !e.readPolledState(name, inst).equal(inst.polled) {
			return true
		}
	}
	return false
}

// verify compares the interfaces and addresses with the kernel's.
func (e *Engine) verify() {
	// First the interfaces, so that a broken one is a fault before the reconciler fails to add an address there.
	e.update()
	e.reconciler.verify()
}

// watch sends a hint when an interface may have changed.
func (e *Engine) watch(ctx context.Context, hints chan<- struct{}) {
	e.unwatched.Store(false)
	defer e.unwatched.Store(true)
	err := e.Interfaces.Watch(ctx, func() {
		goroutine.Wake(hints)
	})
	if err != nil && ctx.Err() == nil {
		e.Log.Warn("changes of network interfaces are noticed late", "within", pollInterval, "error", err)
	}
}
