// Package maintenance lets a director that has missed a drain, or its undo, copy it from a partner. A drain is no part of the
// configuration, so no apply would repair that. docs/decisions/ipvs.md has the design.
package maintenance

import (
	"context"
	"log/slog"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine/longlock"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// deletedRetention is how long the decision about a deleted server is kept, which outlasts the repair of a partner.
const deletedRetention = 30 * 24 * time.Hour

// Decision is the last request to begin or end the maintenance of a real server.
type Decision struct {
	Server  string    `json:"server"`
	Drained bool      `json:"drained"`
	At      time.Time `json:"at"`
	// ForAll is false for a request that was meant only for this director. That is never copied, but outranks older decisions.
	ForAll bool `json:"for_all"`
}

// Ledger keeps the decisions on disk.
type Ledger interface {
	Entries() ([]Decision, error)
	Set(...Decision) error
}

// Store has the desired state.
type Store interface {
	Desired() spec.Desired
	Update(decide func(spec.Desired) ([]spec.Change, error)) (spec.Desired, error)
}

// Config is what a Copier needs. All fields are required.
type Config struct {
	Store    Store
	Partners func() spec.Partners
	// Others returns the partners' snapshots, with nil for one that does not respond. Prompt has one compare itself with this director.
	Others func(context.Context) serving.Cluster
	Prompt func(ctx context.Context, partner string) error
	Ledger Ledger
	// Decided is called after the decisions have changed. It must not block.
	Decided func(forAll bool)
	Log     *slog.Logger
}

// Copier records this director's decisions, and copies the newer ones of its partners. It is safe for concurrent use.
type Copier struct {
	Config
	wake, serversChanged chan struct{}

	// deciding is held while a drain and its decision change, so that a copy cannot overwrite a request.
	deciding longlock.Mutex
	// decisions is by server. The map is replaced, and never modified.
	decisions atomic.Pointer[map[string]Decision]
}

// New returns a Copier that knows the stored decisions.
func New(c Config) *Copier {
	stored, _ := c.Ledger.Entries() // without them, each drain counts as a request for only this director

	decisions := map[string]Decision{}
	for _, d := range stored {
		decisions[d.Server] = d
	}

	copier := &Copier{Config: c, wake: make(chan struct{}, 1), serversChanged: make(chan struct{}, 1)}
	copier.decisions.Store(&decisions)
	return copier
}

// Decide runs a request that begins or ends the maintenance of a real server, and records it if it succeeds.
func (c *Copier) Decide(key spec.ServerKey, forAll bool, request func() error) error {
	c.deciding.Lock()
	defer c.deciding.Unlock()

	at := nowOrAfter(c.last(c.Store.Desired(), key).At)
	if err := request(); err != nil {
		return err
	}

	c.record(Decision{Server: key.String(), Drained: inMaintenance(c.Store.Desired(), key), At: at, ForAll: forAll})
	c.Decided(forAll)
	return nil
}

// DecidedForAll returns spec.RealServerState.DrainDecided for a server that is in maintenance or not. It does not block.
func (c *Copier) DecidedForAll(key spec.ServerKey, drained bool) time.Time {
	decisions := *c.decisions.Load()
	if len(decisions) == 0 {
		return time.Time{}
	}

	if d := decisions[key.String()]; d.ForAll && d.Drained == drained {
		return d.At
	}
	return time.Time{}
}

// recordDeletions lets the deletion of a drained server count as a local undo. A partner that has missed it must not drain the
// server that is created in its place.
func (c *Copier) recordDeletions() {
	c.deciding.Lock()
	defer c.deciding.Unlock()

	var ended []Decision
	for server, d := range *c.decisions.Load() {
		key, _ := spec.ParseServerKey(server) // an invalid key matches nothing
		if d.Drained && !inMaintenance(c.Store.Desired(), key) {
			ended = append(ended, Decision{Server: server, At: nowOrAfter(d.At)})
		}
	}
	if ended != nil {
		c.record(ended...)
	}
}

// nowOrAfter returns the time of a decision. The last one may have come from a director whose clock is ahead.
func nowOrAfter(last time.Time) time.Time {
	if now := time.Now().Round(0); now.After(last) {
		return now
	}
	return last.Add(time.Millisecond)
}

// last returns the decision that explains a server's state. A record may not, because the two are stored apart.
func (c *Copier) last(d spec.Desired, key spec.ServerKey) Decision {
	drained := inMaintenance(d, key)
	if recorded, exists := (*c.decisions.Load())[key.String()]; exists && recorded.Drained == drained {
		return recorded
	}

	drain, _ := d.Drains.Get(key)
	return Decision{Server: key.String(), Drained: drained, At: drain.Since}
}

func inMaintenance(d spec.Desired, key spec.ServerKey) bool {
	drain, exists := d.Drains.Get(key)
	return exists && !drain.Removes()
}

// record also forgets the old decisions about servers that are gone. The caller holds deciding.
func (c *Copier) record(news ...Decision) {
	servers, decisions := c.Store.Desired().RealServers, maps.Clone(*c.decisions.Load())
	for _, d := range news {
		decisions[d.Server] = d
	}
	maps.DeleteFunc(decisions, func(server string, d Decision) bool {
		key, _ := spec.ParseServerKey(server) // an invalid key matches nothing
		_, exists := servers.Get(key)
		return !exists && time.Since(d.At) > deletedRetention
	})
	c.decisions.Store(&decisions)

	if err := c.Ledger.Set(slices.Collect(maps.Values(decisions))...); err != nil {
		c.Log.Warn("cannot store when a drain was requested, so a restart would forget it", "error", err)
	}
}
