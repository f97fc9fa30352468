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
		e.awaitsServices.Store(true) // before the query, so that no change is missed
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
	return fmt.Sprintf(
		"waiting for the first checks of %s, until %s at the latest",
		on,
		until.UTC().Format(time.RFC3339),
	)
}

// ErrActive reports that an active instance cannot be held back.
var ErrActive = errors.New("the VRRP instance is active")

// holdOwner is the source of a hold. No owner can shorten or end the hold of another.
type holdOwner int

const (
	heldOnRequest holdOwner = iota
	heldAgainstSplitBrain
	holdOwners
)

var holdReasons = [holdOwners]string{
	heldOnRequest:         "held back on request",
	heldAgainstSplitBrain: "held back because another director is active and its adverts are not accepted",
}

// holds has the expiry of each hold, by owner and instance.
type holds [holdOwners]map[string]time.Time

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

func (e *Engine) hold(owner holdOwner, name string, atMost time.Duration) error {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.holds[owner][name] = time.Now().Add(atMost)
	e.updateChanged([]string{name}, nil)
	if inst, ok := e.instances[name]; ok && inst.router != nil &&
		inst.router.state.Load().State == spec.InstanceActive {
		delete(e.holds[owner], name)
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
	for owner, expiries := range h {
		if until := expiries[name]; time.Now().Before(until) {
			return fmt.Sprintf("%s, until %s at the latest", holdReasons[owner], until.UTC().Format(time.RFC3339))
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
