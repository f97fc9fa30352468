package discovery

import (
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine/longlock"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// recordInterval is how often the time of a successful lookup is written to disk. After a restart, the age of a list may be
// overstated by this much.
const recordInterval = 10 * time.Minute

// Success is the last complete lookup for a virtual server.
type Success struct {
	VirtualServer string    `json:"virtual_server"`
	Source        string    `json:"source"`
	At            time.Time `json:"at"`
}

// Ledger keeps the successes across restarts.
type Ledger interface {
	Entries() ([]Success, error)
	Set(...Success) error
}

// successes reads and writes the ledger. It ignores errors: they only affect a reported age, and the store reports them.
type successes struct {
	ledger  Ledger
	desired func() spec.Desired
	// mu keeps the watchers from overwriting each other's entries.
	mu longlock.Mutex
}

// last returns the recorded time, or the zero time.
func (s *successes) last(service string, rule *spec.Discovery) time.Time {
	all, _ := s.ledger.Entries()
	for _, entry := range all {
		if entry.VirtualServer == service && entry.Source == rule.Source() {
			return entry.At
		}
	}
	return time.Time{}
}

// record stores a time if the recorded one is old, or if it has to be exact because lookups have begun to fail.
func (s *successes) record(service string, rule *spec.Discovery, at time.Time, exact bool) {
	lag := at.Sub(s.last(service, rule)).Abs()
	closeEnough := lag < recordInterval && !exact
	if lag == 0 || closeEnough {
		return
	}

	s.mu.Lock()
	defer s.mu.Unlock()

	all, _ := s.ledger.Entries()
	groups := s.desired().Groups
	all = slices.DeleteFunc(all, func(e Success) bool { return e.VirtualServer == service || groups[e.VirtualServer].Discovery == nil })
	_ = s.ledger.Set(append(all, Success{service, rule.Source(), at})...)
}
