package vrrp

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// startupHold returns why an instance may not become active yet, or "". After a start it waits for the health of the
// virtual servers on its addresses, but no longer than StartupHold: connections would otherwise go to real servers that
// are down. An instance without addresses waits for all virtual servers. One that was active before a crash does not
// wait.
func (e *Engine) startupHold(inst *instance) string {
	if e.StartupHold == 0 {
		return ""
	}

	begins := inst.holdUntil.IsZero()
	if begins {
		inst.holdUntil = time.Now().Add(e.StartupHold)
	}

	if !inst.holdEnded && time.Now().Before(inst.holdUntil) {
		// The flag is set before the query, so that no change is missed.
		e.awaitsServices.Store(true)
		if services, awaited := e.Services.Awaited(addrs(inst.spec.VirtualAddresses)); awaited {
			if begins {
				time.AfterFunc(e.StartupHold, e.Trigger)
			}
			return startupHoldReason(services, inst.holdUntil)
		}
	}

	inst.holdEnded = true
	return ""
}

func startupHoldReason(virtualServers []string, until time.Time) string {
	on := "virtual servers"
	if len(virtualServers) > 0 {
		on = strings.Join(virtualServers, ", ")
	}
	return fmt.Sprintf("waiting for the first checks of %s, until %s at the latest", on, until.UTC().Format(time.RFC3339))
}

// ErrActive reports that an active instance cannot be held back.
var ErrActive = errors.New("the VRRP instance is active")

// holdSource is who asked for a hold. No source can shorten or end the hold of another.
type holdSource int

const (
	heldOnRequest holdSource = iota
	heldAgainstSplitBrain
	holdSources
)

var holdReasons = [holdSources]string{
	heldOnRequest:         "held back on request",
	heldAgainstSplitBrain: "held back because another director is active and its adverts are not accepted",
}

// holds has the expiry of each hold, by source and instance. The engine's mu guards it.
//
// An instance is held back while any source has an unexpired entry for its name, whether the instance exists or not. A new
// hold of the same source replaces the expiry. Entries follow a rename and survive a handover, but not a restart.
type holds [holdSources]map[string]time.Time

// Hold keeps a backup from becoming active for atMost, or until EndHold. During that time an instance can be changed so
// that it no longer accepts the active router's adverts, without causing a split brain.
//
// The hold remains when a change restarts the instance, and may begin before the instance exists. It is not persisted. If
// the instance is active, Hold returns ErrActive and does nothing.
func (e *Engine) Hold(name string, atMost time.Duration) error {
	return e.hold(heldOnRequest, name, atMost)
}

// PreventSplitBrain is Hold for an instance whose VIPs are known to be active elsewhere. EndHold does not affect it.
func (e *Engine) PreventSplitBrain(name string, atMost time.Duration) error {
	return e.hold(heldAgainstSplitBrain, name, atMost)
}

func (e *Engine) hold(source holdSource, name string, atMost time.Duration) error {
	e.mu.Lock()
	defer e.mu.Unlock()

	e.holds[source][name] = time.Now().Add(atMost)
	e.updateChanged([]string{name}, nil)

	// The state is read only after the hold has reached the event loop. Until then, the instance could still become active.
	if inst, ok := e.instances[name]; ok && inst.state().State == spec.InstanceActive {
		delete(e.holds[source], name)
		e.updateChanged([]string{name}, nil)
		return ErrActive
	}

	time.AfterFunc(atMost, e.Trigger)
	return nil
}

// Held reports whether a Hold is in force.
func (e *Engine) Held(name string) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	return time.Now().Before(e.holds[heldOnRequest][name])
}

// EndHold cancels a Hold, if there is one.
func (e *Engine) EndHold(name string) {
	e.mu.Lock()
	defer e.mu.Unlock()

	if _, held := e.holds[heldOnRequest][name]; held {
		delete(e.holds[heldOnRequest], name)
		e.updateChanged([]string{name}, nil)
	}
}

// reason returns why an instance is held back, or "". It discards expired holds.
func (h holds) reason(name string) string {
	for source, expiries := range h {
		if until := expiries[name]; time.Now().Before(until) {
			return fmt.Sprintf("%s, until %s at the latest", holdReasons[source], until.UTC().Format(time.RFC3339))
		}
		delete(expiries, name)
	}
	return ""
}

func (h holds) rename(from, to string) {
	for _, expiries := range h {
		if until, held := expiries[from]; held {
			delete(expiries, from)
			expiries[to] = until
		}
	}
}
