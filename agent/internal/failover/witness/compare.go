package witness

import (
	"cmp"
	"context"
	"net/netip"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// confirmRounds is how many rounds in a row have to fail before a write is blamed. With retryPause, it bounds the lost traffic.
const confirmRounds = 4

// Baseline has the endpoints that a witness reached before a write.
type Baseline map[netip.AddrPort]reach

type reach struct {
	target
	witness string
	// complete is false if some handshakes already failed. Then only the loss of all of them is a regression.
	complete bool
}

// Scope is what a write may affect.
type Scope struct {
	// Service is a virtual server, or "" for everything that the director holds.
	Service string
	// After is the state that the write produces. It may name more service ports.
	After spec.Desired
	// Busy are endpoints on which programs of the director have clients.
	Busy []netip.AddrPort
}

// Before probes the endpoints that a write may affect. A write that is still unconfirmed may have broken some of them, so
// its baseline is inherited. unverified is why the service, or else some endpoint, has no complete witness.
func (w *Witness) Before(ctx context.Context, s Scope, inherited Baseline) (_ Baseline, unverified string) {
	baseline := Baseline{}
	targets := slices.DeleteFunc(w.affected(s), func(t target) bool {
		if known, ok := inherited[t.endpoint]; ok && t.unfit == "" {
			baseline[t.endpoint] = known
			return true
		}
		unverified = cmp.Or(unverified, t.unfit)
		return t.unfit != ""
	})
	// Waiting for an endpoint that is known to be silent would delay every write.
	w.mu.Lock()
	targets = slices.DeleteFunc(targets, func(t target) bool {
		r := w.records[t.endpoint]
		if r != nil && r.blocked {
			unverified = cmp.Or(unverified, r.path.Detail)
		}
		return r != nil && r.blocked
	})
	w.mu.Unlock()
	targets = targets[:min(len(targets), spec.MaxWitnessEndpoints)]
	results := w.observe(ctx, targets, spec.MaxHandshakes, true)
	w.mu.Lock()
	defer w.mu.Unlock()
	var gap string
	for _, t := range targets {
		switch seen := results[t.endpoint]; {
		case seen.Answered > 0:
			baseline[t.endpoint], gap = reach{t, seen.witness, seen.succeeded()}, cmp.Or(gap, seen.gap())
			w.recordOf(t).proven[seen.witness] = w.recordOf(t).proven[seen.witness] || seen.succeeded()
		case !seen.failed():
			unverified = cmp.Or(unverified, seen.Reason)
		}
	}
	if len(baseline) > 0 {
		return baseline, gap
	}
	return baseline, unverified
}

// affected returns the targets of a scope, those of the director's own programs first.
func (w *Witness) affected(s Scope) []target {
	running := w.director.Running()
	if s.Service != "" {
		return slices.DeleteFunc(w.targets(running.Of(s.Service)), func(t target) bool { return !t.isService() })
	}
	targets, states := w.targets(running), w.director.States()
	if !w.enabled() || len(w.director.Partners()) == 0 {
		return targets
	}
	more := slices.DeleteFunc(w.targets(s.After), func(t target) bool { return t.isService() || t.unfit != "" })
	for _, endpoint := range s.Busy {
		if source := running.SourceOf(endpoint.Addr()); source != nil && source.Kind == spec.KindVRRPInstance && states[source.Name] == spec.InstanceActive {
			more = append(more, target{endpoint: endpoint, object: source.Kind.Named(source.Name)})
		}
	}
	for _, t := range more {
		if running.SourceOf(t.endpoint.Addr()) != nil && !slices.ContainsFunc(targets, func(known target) bool { return known.endpoint == t.endpoint }) {
			targets = append(targets, t)
		}
	}
	slices.SortStableFunc(targets, func(a, b target) int { return -cmp.Compare(a.object.Kind, b.object.Kind) })
	return targets
}

// Lost returns how an endpoint that this director still has to serve does worse than its baseline, or "". It returns after one
// round if nothing does.
func (w *Witness) Lost(ctx context.Context, baseline Baseline) (evidence string) {
	open := baseline
	for round := 1; len(open) > 0; round++ {
		began, targets := time.Now(), w.remaining(open)
		results, failing := w.observe(ctx, targets, spec.MaxHandshakes, false), Baseline{}
		for _, t := range targets {
			before, seen := open[t.endpoint], results[t.endpoint]
			if seen.failed() && seen.witness == before.witness && (before.complete || seen.Answered == 0) && !w.director.Excuses(t.object) {
				failing[t.endpoint], evidence = before, seen.describe(t.endpoint, seen.Answered > 0)
			}
		}
		if open = failing; len(open) > 0 && round == confirmRounds {
			return evidence
		}
		if len(open) > 0 && !goroutine.Sleep(ctx, time.Until(began.Add(retryPause))) {
			break
		}
	}
	return ""
}

// remaining returns the endpoints of a baseline that this director still holds.
func (w *Witness) remaining(baseline Baseline) (targets []target) {
	running, states := w.director.Running(), w.director.States()
	var services []string
	for _, before := range baseline {
		source := running.SourceOf(before.endpoint.Addr())
		if before.isService() {
			services = append(services, running.CurrentKey(spec.KindVirtualServer, before.object.Name))
		} else if source != nil && states[source.Name] == spec.InstanceActive {
			targets = append(targets, target{endpoint: before.endpoint, object: source.Kind.Named(source.Name)})
		}
	}
	for _, t := range w.targets(running.Of(services...)) {
		if _, known := baseline[t.endpoint]; known && t.isService() && t.unfit == "" {
			targets = append(targets, t)
		}
	}
	slices.SortFunc(targets, func(a, b target) int { return a.endpoint.Compare(b.endpoint) })
	return targets
}
