package discovery

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/support/housekeeping"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// watcher follows the source of one rule. A changed rule gets a new watcher.
//
// Only run changes its state. Other goroutines read the report, which is never nil, and is replaced instead of modified.
type watcher struct {
	*Discoverer
	pool   *pool
	stop   context.CancelFunc
	report atomic.Pointer[report]

	started time.Time
	// succeeded is the time of the last complete lookup, and failures counts the lookups since.
	succeeded time.Time
	failures  int
}

type report struct {
	state    *spec.DiscoveryState
	warnings spec.Warnings
}

func (w *watcher) run(ctx context.Context) {
	w.succeeded = w.successes.last(w.pool.service, w.pool.rule)
	for {
		w.refresh(ctx)

		interval := w.pool.rule.Interval.Std()
		if w.failures > 0 {
			interval = min(interval, housekeeping.Interval)
		}

		select {
		case <-ctx.Done():
			return
		case <-housekeeping.Next(interval):
		}
	}
}

// refresh makes one lookup, and stores its effect.
func (w *watcher) refresh(ctx context.Context) {
	service, rule := w.pool.service, w.pool.rule
	raw := w.Sources.lookup(ctx, rule)
	if ctx.Err() != nil {
		return
	}

	d := w.Store.Desired()
	found := raw.admitted(d, service, rule)
	w.pool.count(d.RealServers[service], found)

	overdue := 0
	if len(found.servers) > 0 && !maps.Equal(d.RealServers[service], found.servers) {
		var err error
		overdue, err = w.store(raw)
		found.err = cmp.Or(found.err, err)
	}

	if found.err == nil {
		w.succeeded = time.Now()
		w.failures = 0
	} else {
		w.failures++
	}

	w.publish(found, overdue)
	w.successes.record(service, rule, w.succeeded, found.err != nil)
}

// store commits the servers that follow from a lookup. overdue counts those that stay although their removal is due.
func (w *watcher) store(raw listing) (overdue int, err error) {
	service, rule := w.pool.service, w.pool.rule
	status, _ := w.ServiceStatus(service) // without one, no server is healthy
	healthy := func(address netip.AddrPort) bool { return status.RealServers[address.String()].Healthy }

	var overLimit error
	_, err = w.Store.UpdateAs(spec.DiscoveryAuthor(), func(d spec.Desired) ([]spec.Change, error) {
		// The rule may have changed during the lookup.
		if !spec.Equal(d.Groups[service].Discovery, rule) {
			return nil, nil
		}

		before := d.RealServers[service]
		var after servers
		after, overdue = w.pool.next(d, raw.admitted(d, service, rule), healthy)
		overLimit = w.limit(d, before, after)
		if maps.Equal(before, after) {
			return nil, nil
		}

		w.announce(before, after)
		return put(d, service, rule, after), nil
	})
	return overdue, cmp.Or(err, overLimit)
}

// announce reports servers as settling before they are stored, so that no snapshot has one without the other. A director that
// is catching up after its start does not: it has to check its new servers before it is ready.
func (w *watcher) announce(before, after servers) {
	if w.succeeded.Before(w.started) {
		return
	}

	now := time.Now()
	w.pool.noteChanges(before, after, now)

	last := w.report.Load()
	state := *last.state
	state.Settling = w.pool.settling(now)
	w.report.Store(&report{&state, last.warnings})
}

// limit removes the new servers that exceed the director's object limit from after.
func (w *watcher) limit(d spec.Desired, before, after servers) error {
	limit := w.MaxObjects()
	room := max(len(before), len(before)+limit-d.Objects())
	if limit <= 0 || len(after) <= room {
		return nil
	}

	for _, address := range slices.Backward(slices.SortedFunc(maps.Keys(after), netip.AddrPort.Compare)) {
		if _, stored := before[address]; !stored && len(after) > room {
			delete(after, address)
		}
	}
	return fmt.Errorf("its servers exceed this director's limit of %d objects: raise limits.objects in agent.hcl", limit)
}

// newReport describes the result of a lookup.
func (w *watcher) newReport(found listing, overdue int) *report {
	service, rule := w.pool.service, w.pool.rule
	now := time.Now()
	state := &spec.DiscoveryState{
		Source:   rule.Source(),
		Found:    len(found.servers),
		Rejected: len(found.rejected),
		Starting: !w.pool.hasSettled(w.started, now),
		Settling: w.pool.settling(now),
	}
	warnings := found.rejections(rule)

	if found.err != nil {
		state.Error = found.err.Error()
		state.StaleSince = cmp.Or(w.succeeded, w.started)

		// One failure after a success may be a file that is being written.
		if w.failures > 1 || w.succeeded.IsZero() {
			kept := len(w.Store.Desired().RealServers[service])
			warnings = append(warnings, lookupFailure(rule, found.err, kept, now.Sub(state.StaleSince)))
		}
	}

	if overdue > 0 {
		message := fmt.Sprintf("%s no longer lists %d of the real servers, which stay until the listed ones are healthy "+
			"and reach the quorum", rule.Source(), overdue)
		warnings = append(warnings, spec.Warning{Code: spec.WarningDiscoveryHeld, Message: message})
	}

	return &report{state: state, warnings: warnings.About(spec.KindVirtualServer.Named(service))}
}

// publish replaces the report, and logs the warnings that begin or end.
func (w *watcher) publish(found listing, overdue int) {
	current := w.newReport(found, overdue)
	previous := w.report.Swap(current)
	if len(previous.warnings) != len(current.warnings) || !spec.Equal(previous.state, current.state) {
		w.Changed()
	}

	service := w.pool.service
	for _, warning := range current.warnings {
		if !previous.warnings.Contains(warning) {
			w.Log.Warn(warning.String(), "virtual_server", service, "code", string(warning.Code))
		}
	}
	if len(previous.warnings) > 0 && len(current.warnings) == 0 && found.err == nil {
		w.Log.Info("discovery recovered", "virtual_server", service)
	}
}
