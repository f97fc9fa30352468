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
		e.awaitsServices.Store(true) // before it asks, so that no change comes in between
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

// ErrActive says that an active instance cannot be held back.
var ErrActive = errors.New("the VRRP instance is active")

// Hold keeps a backup from becoming active for atMost, or until EndHold. During that time an instance can be changed so
// that it no longer accepts the active router's adverts, without becoming active beside it.
//
// The hold remains when a change restarts the instance, and may begin before the instance exists. A process that ends
// forgets it. If the instance is active, Hold returns ErrActive and does nothing.
func (e *Engine) Hold(name string, atMost time.Duration) error {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.holds[name] = time.Now().Add(atMost)
	e.updateChanged([]string{name}, nil)
	if inst, ok := e.instances[name]; ok && inst.router != nil &&
		inst.router.state.Load().State == spec.InstanceActive {
		delete(e.holds, name)
		e.updateChanged([]string{name}, nil)
		return ErrActive
	}
	time.AfterFunc(atMost, e.Trigger)
	return nil
}

// EndHold ends a hold. It is no error if there is none.
func (e *Engine) EndHold(name string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if _, held := e.holds[name]; held {
		delete(e.holds, name)
		e.updateChanged([]string{name}, nil)
	}
}

// requestedHold returns why Hold keeps an instance back, or "". The caller holds mu.
func (e *Engine) requestedHold(name string) string {
	until, held := e.holds[name]
	if !held {
		return ""
	}
	if !time.Now().Before(until) {
		delete(e.holds, name)
		return ""
	}
	return fmt.Sprintf("held back on request, until %s at the latest", until.UTC().Format(time.RFC3339))
}
