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

	"github.com/lvs-director/terraform-provider-lvs/agent/internal/daemon/housekeeping"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// watcher follows the source of one rule.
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
	d, held := w.Store.Desired(), 0
	found := raw.admitted(d, service, rule)
	w.pool.count(d.RealServers[service], found)
	if len(found.servers) > 0 && !maps.Equal(d.RealServers[service], found.servers) {
		var err error
		held, err = w.store(raw)
		found.err = cmp.Or(found.err, err)
	}
	if w.failures++; found.err == nil {
		w.succeeded, w.failures = time.Now(), 0
	}
	w.publish(found, held)
	w.successes.record(service, rule, w.succeeded, found.err != nil)
}

// store commits the servers that follow from a lookup.
func (w *watcher) store(raw listing) (held int, err error) {
	service, rule := w.pool.service, w.pool.rule
	status, _ := w.ServiceStatus(service) // without one, no server is healthy
	healthy := func(address netip.AddrPort) bool { return status.RealServers[address.String()].Healthy }
	var before, after servers
	var overLimit error
	_, err = w.Store.UpdateAs(spec.DiscoveryAuthor(), func(d spec.Desired) ([]spec.Change, error) {
		if !spec.Equal(d.Groups[service].Discovery, rule) { // the rule has changed during the lookup
			return nil, nil
		}
		before = d.RealServers[service]
		after, held = w.pool.next(d, raw.admitted(d, service, rule), healthy)
		if overLimit = w.limit(d, before, after); maps.Equal(before, after) {
			return nil, nil
		}
		w.announce(before, after)
		return put(d, service, rule, after), nil
	})
	return held, cmp.Or(err, overLimit)
}

// announce reports servers as settling before they are stored, so that no snapshot has one without the other. A director that
// is catching up after its start does not: it has to check its new servers before it is ready.
func (w *watcher) announce(before, after servers) {
	if w.succeeded.Before(w.started) {
		return
	}
	now, last := time.Now(), w.report.Load()
	w.pool.noteChanges(before, after, now)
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

// publish replaces the report, and logs the warnings that begin or end.
func (w *watcher) publish(found listing, held int) {
	service, rule, now := w.pool.service, w.pool.rule, time.Now()
	state := &spec.DiscoveryState{Source: rule.Source(), Found: len(found.servers), Rejected: len(found.rejected),
		Starting: !w.pool.hasSettled(w.started, now), Settling: w.pool.settling(now)}
	warnings := found.rejections(rule)
	if found.err != nil {
		state.Error, state.StaleSince = found.err.Error(), cmp.Or(w.succeeded, w.started)
		if w.failures > 1 || w.succeeded.IsZero() { // one failure may be a file that is being written
			warnings = append(warnings, lookupFailure(rule, found.err, len(w.Store.Desired().RealServers[service]), now.Sub(state.StaleSince)))
		}
	}
	if held > 0 {
		warnings = append(warnings, spec.Warning{Code: spec.WarningDiscoveryHeld, Message: fmt.Sprintf(
			"%s no longer lists %d of the real servers, which stay until the listed ones are healthy and reach the quorum", rule.Source(), held)})
	}
	warnings = warnings.About(spec.KindVirtualServer.Named(service))
	last := w.report.Swap(&report{state, warnings})
	previous := last.warnings
	if len(previous) != len(warnings) || !spec.Equal(last.state, state) {
		w.Changed()
	}
	for _, warning := range warnings {
		if !previous.Contains(warning) {
			w.Log.Warn(warning.String(), "virtual_server", service, "code", string(warning.Code))
		}
	}
	if len(previous) > 0 && len(warnings) == 0 && found.err == nil {
		w.Log.Info("discovery recovered", "virtual_server", service)
	}
}
