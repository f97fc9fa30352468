// Package discovery keeps the real servers of a group in line with DNS records or a file. It stores them as ordinary real
// servers, so health checks, drains, trials and restarts need no knowledge of it. docs/decisions/discovery.md has the design.
package discovery

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Store keeps the desired state.
type Store interface {
	Desired() spec.Desired
	UpdateAs(spec.Author, func(spec.Desired) ([]spec.Change, error)) (spec.Desired, error)
}

// Config has the dependencies of a Discoverer. All are required.
type Config struct {
	Store         Store
	Ledger        Ledger
	Sources       Sources
	ServiceStatus func(name string) (spec.VirtualServerStatus, bool)
	// MaxObjects returns the director's object limit, or 0 for none.
	MaxObjects func() int
	// Changed is called when a result of Status has changed.
	Changed func()
	Log     *slog.Logger
}

// Discoverer runs a watcher for each rule. Without a rule, it has no timer.
type Discoverer struct {
	Config
	successes successes
	wake      chan struct{}

	// mu guards watchers, which is keyed by virtual server. Only Run changes it.
	mu       sync.Mutex
	watchers map[string]*watcher
}

// New returns a Discoverer.
func New(c Config) *Discoverer {
	return &Discoverer{
		Config:    c,
		successes: successes{ledger: c.Ledger, desired: c.Store.Desired},
		wake:      make(chan struct{}, 1),
		watchers:  map[string]*watcher{},
	}
}

// Committed notes a store commit. It does not block.
func (d *Discoverer) Committed(changes []spec.Change) {
	if slices.ContainsFunc(changes, func(c spec.Change) bool { return c.Kind == spec.KindRealServerGroup }) {
		goroutine.Wake(d.wake)
	}
}

// Run follows the stored rules until the context is canceled.
func (d *Discoverer) Run(ctx context.Context) error {
	var running sync.WaitGroup
	defer running.Wait()

	for {
		d.reconcile(ctx, &running)
		select {
		case <-ctx.Done():
			return nil
		case <-d.wake:
		}
	}
}

// reconcile stops the watchers whose rule has changed or is gone, and starts the missing ones.
func (d *Discoverer) reconcile(ctx context.Context, running *sync.WaitGroup) {
	groups := d.Store.Desired().Groups
	d.mu.Lock()
	defer d.mu.Unlock()

	for name, w := range d.watchers {
		if rule := groups[name].Discovery; rule != w.pool.rule && !spec.Equal(rule, w.pool.rule) {
			w.stop()
			delete(d.watchers, name)
		}
	}

	for name, group := range groups {
		if group.Discovery != nil && d.watchers[name] == nil {
			ctx, stop := context.WithCancel(ctx)
			w := d.newWatcher(name, group.Discovery)
			w.stop = stop
			d.watchers[name] = w
			running.Go(func() { w.run(ctx) })
		}
	}
}

func (d *Discoverer) newWatcher(service string, rule *spec.Discovery) *watcher {
	w := &watcher{Discoverer: d, pool: newPool(service, rule), started: time.Now()}
	w.report.Store(&report{state: &spec.DiscoveryState{Source: rule.Source(), Starting: true}})
	return w
}

// Status returns the state and the warnings of a virtual server's discovery, or nil if it has none. Both are shared.
func (d *Discoverer) Status(service string) (*spec.DiscoveryState, spec.Warnings) {
	d.mu.Lock()
	defer d.mu.Unlock()

	w := d.watchers[service]
	if w == nil {
		return nil, nil
	}
	r := w.report.Load()
	return r.state, r.warnings
}
