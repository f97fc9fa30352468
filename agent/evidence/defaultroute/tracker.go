// Package defaultroute distinguishes a default route that the host has lost from one that it never had. Only the status
// depends on it, and it must not depend on the election.
package defaultroute

import (
	"maps"
	"net/netip"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// lostAfter outlasts a network manager that deletes a route and adds it again.
const lostAfter = 2 * time.Second

// carrierLostAfter outlasts a link that renegotiates.
const carrierLostAfter = 5 * time.Second

// Record is a default route that the host has had. An operator may restart the agent during the outage, so it is stored.
type Record struct {
	Boot   string            `json:"boot"`
	Family spec.Family       `json:"family"`
	Route  spec.DefaultRoute `json:"route"`
}

// Ledger keeps the records across restarts.
type Ledger interface {
	Entries() ([]Record, error)
	Set(...Record) error
}

// Tracker follows the default routes. It has no loop of its own.
type Tracker struct {
	// Read is DefaultRoutes of neighbor.Kernel.
	Read   func(vips []netip.Addr, former spec.DefaultRoutes) (spec.DefaultRoutes, error)
	VIPs   func() []netip.Addr
	Boot   string
	Ledger Ledger
	// Changed is called when the result of Routes has changed.
	Changed func()

	// observing guards had and missingSince, which are nil before the first observation.
	observing    sync.Mutex
	had          spec.DefaultRoutes
	missingSince map[spec.Family]time.Time

	// mu guards routes, which is replaced and never modified.
	mu     sync.Mutex
	routes spec.DefaultRoutes
}

// Routes returns the last observation, which the caller must not modify.
func (t *Tracker) Routes() spec.DefaultRoutes {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.routes
}

// Observe reads the routes. It does nothing while an earlier call still waits for the kernel or the disk.
func (t *Tracker) Observe() {
	if !t.observing.TryLock() {
		return
	}
	defer t.observing.Unlock()

	if t.had == nil {
		t.load()
	}
	current, err := t.Read(t.VIPs(), t.had)
	if err != nil {
		return // the next call tries again
	}

	stored := maps.Clone(t.had)
	judged := spec.DefaultRoutes{}
	for family, route := range current {
		judged[family] = t.judge(family, route)
	}
	t.publish(judged)
	if !maps.Equal(stored, t.had) {
		t.store()
	}
}

func (t *Tracker) judge(family spec.Family, current spec.DefaultRoute) spec.DefaultRoute {
	// A route without a carrier shows that the host should have one, even if the agent has never seen it work.
	if current.State == spec.DefaultRoutePresent || current.NoCarrier {
		t.had[family] = spec.DefaultRoute{State: spec.DefaultRoutePresent, Via: current.Via, Interface: current.Interface}
	}
	if current.State == spec.DefaultRoutePresent {
		delete(t.missingSince, family)
		return current
	}

	former, hadOne := t.had[family]
	if !hadOne {
		return current
	}
	if t.missingSince[family].IsZero() {
		t.missingSince[family] = time.Now()
	}

	grace := lostAfter
	if current.NoCarrier {
		grace = carrierLostAfter
	}
	if time.Since(t.missingSince[family]) >= grace {
		former.State, former.NoCarrier = spec.DefaultRouteLost, current.NoCarrier
	}
	former.Virtual = current.Virtual
	return former
}

func (t *Tracker) publish(routes spec.DefaultRoutes) {
	if maps.Equal(routes, t.Routes()) {
		return
	}
	t.mu.Lock()
	t.routes = routes
	t.mu.Unlock()
	t.Changed()
}

func (t *Tracker) load() {
	t.had, t.missingSince = spec.DefaultRoutes{}, map[spec.Family]time.Time{}

	records, _ := t.Ledger.Entries() // without them, a lost route is merely absent
	for _, r := range records {
		if r.Boot == t.Boot {
			t.had[r.Family] = r.Route
		}
	}
}

// store replaces the records. It ignores errors, because the store reports a failing disk.
func (t *Tracker) store() {
	var current []Record
	for family, route := range t.had {
		current = append(current, Record{Boot: t.Boot, Family: family, Route: route})
	}
	_ = t.Ledger.Set(current...)
}
