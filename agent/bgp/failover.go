package bgp

import (
	"context"
	"maps"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// FailoverIf withdraws an address and leaves it to other directors, until EndFailover, on the condition that mayLeave returns
// nil. It returns once the withdrawal has propagated. The host keeps serving the address throughout.
//
// Status reports the failover while mayLeave runs, so two directors that query each other at the same time cannot both rely
// on the other.
func (a *Announcer) FailoverIf(ctx context.Context, name string, mayLeave func(spec.AnycastState) error) error {
	delay := a.withdrawDelay(name)
	left, err := a.leaveIf(name, mayLeave)
	if left {
		wait(ctx, delay)
	}
	return err
}

func (a *Announcer) leaveIf(name string, mayLeave func(spec.AnycastState) error) (left bool, err error) {
	a.deciding.Lock()
	defer a.deciding.Unlock()

	a.mu.Lock()
	is := a.addresses[name]
	a.aboutToLeave = name
	a.mu.Unlock()
	defer func() {
		a.mu.Lock()
		defer a.mu.Unlock()
		a.aboutToLeave = ""
	}()

	// An address that has already left has met the condition.
	if !is.Failover {
		if err := mayLeave(is.State); err != nil {
			return false, err
		}
	}
	return a.setAway(name, true), nil
}

// EndFailover announces an address again.
func (a *Announcer) EndFailover(name string) { a.setAway(name, false) }

// StandIn sets whether an address that is left to other directors has to be announced as a last resort.
func (a *Announcer) StandIn(name string, needed bool) {
	a.passing.Lock()
	defer a.passing.Unlock()

	if a.away[name] && a.standsIn[name] != needed {
		a.standsIn[name] = needed
		a.wakeRun()
	}
}

// Away returns the addresses that are left to other directors.
func (a *Announcer) Away() []string {
	a.passing.Lock()
	defer a.passing.Unlock()
	return slices.Sorted(maps.Keys(a.away))
}

// TakeOver continues the announcements of the previous process, which left these addresses to other directors. Call it
// before Begin.
func (a *Announcer) TakeOver(away []string) {
	a.inheritsRoutes = true
	for _, name := range away {
		a.away[name] = true
	}
}

// setAway sets whether an address is failed over, and reports whether that changed.
func (a *Announcer) setAway(name string, away bool) bool {
	a.passing.Lock()
	changes := a.away[name] != away
	delete(a.standsIn, name)
	if away {
		a.away[name] = true
	} else {
		delete(a.away, name)
	}
	a.passing.Unlock()

	if changes {
		is := spec.EventFailoverEnded
		if away {
			is = spec.EventFailoverBegun
		}
		a.Publish(spec.Event{Type: is, Kind: spec.KindAnycastAddress, Name: name})
		a.Sync()
	}
	return changes
}

// applyRenames drops deleted addresses and tracks renamed ones. The caller holds passing.
func (a *Announcer) applyRenames(desired spec.Desired) {
	for former := range a.away {
		if _, stays := desired.AnycastAddresses[former]; stays {
			continue
		}

		standsIn := a.standsIn[former]
		delete(a.away, former)
		delete(a.standsIn, former)
		for name := range desired.AnycastAddresses {
			if desired.RenamedFrom(spec.KindAnycastAddress, name) == former {
				a.away[name] = true
				a.standsIn[name] = standsIn
			}
		}
	}
}
