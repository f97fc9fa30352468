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
type Baseline map[socket]reach

// reach records which witness reached a target.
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
		if known, ok := inherited[t.socket()]; ok && t.unfit == "" {
			baseline[t.socket()] = known
			return true
		}
		unverified = cmp.Or(unverified, t.unfit)
		return t.unfit != ""
	})

	// Waiting for an endpoint that is known to be silent would delay every write.
	w.mu.Lock()
	targets = slices.DeleteFunc(targets, func(t target) bool {
		r := w.records[t.socket()]
		blocked := r != nil && r.blocked
		if blocked {
			unverified = cmp.Or(unverified, r.path.Detail)
		}
		return blocked
	})
	w.mu.Unlock()

	targets = targets[:min(len(targets), spec.MaxWitnessEndpoints)]
	results := w.observe(ctx, targets, inquiry{handshakes: spec.MaxHandshakes, skipAbsent: true})

	w.mu.Lock()
	defer w.mu.Unlock()
	var gap string
	for _, t := range targets {
		switch seen := results[t.socket()]; {
		case seen.Answered > 0:
			baseline[t.socket()] = reach{target: t, witness: seen.witness, complete: seen.succeeded()}
			gap = cmp.Or(gap, seen.gap())

			r := w.recordOf(t)
			if seen.succeeded() {
				r.prove(seen.witness)
			}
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

	targets := w.targets(running)
	states := w.director.States()
	if !w.enabled() || len(w.director.Partners()) == 0 {
		return targets
	}

	// The director's programs may also listen on ports that the running state does not name.
	more := slices.DeleteFunc(w.targets(s.After), func(t target) bool { return t.isService() || t.unfit != "" })
	for _, endpoint := range s.Busy {
		source := running.SourceOf(endpoint.Addr())
		isVRRP := source != nil && source.Kind == spec.KindVRRPInstance
		if isVRRP && states[source.Name] == spec.InstanceActive {
			more = append(more, target{endpoint: endpoint, object: source.Kind.Named(source.Name)})
		}
	}

	for _, t := range more {
		sameEndpoint := func(known target) bool { return known.socket() == t.socket() }
		if running.SourceOf(t.endpoint.Addr()) != nil && !slices.ContainsFunc(targets, sameEndpoint) {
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
		began := time.Now()
		open, evidence = w.regressions(ctx, open, inquiry{handshakes: spec.MaxHandshakes, trace: round > 1})
		if len(open) == 0 {
			break
		}

		// A rate limit may be at fault, and not the write. Only current rules and a trace can show that.
		if round == 1 {
			w.ExpireFirewall()
		}
		if round == confirmRounds {
			return evidence
		}
		if !goroutine.Sleep(ctx, time.Until(began.Add(retryPause))) {
			break
		}
	}

	return ""
}

// regressions probes a baseline once. It returns the endpoints that do worse, and describes one of them.
func (w *Witness) regressions(ctx context.Context, baseline Baseline, how inquiry) (failing Baseline, evidence string) {
	targets := w.remaining(baseline)
	results := w.observe(ctx, targets, how)

	failing = Baseline{}
	for _, t := range targets {
		before, seen := baseline[t.socket()], results[t.socket()]

		// A firewall may always have blocked another witness.
		if !seen.failed() || seen.witness != before.witness {
			continue
		}

		worse := before.complete || seen.Answered == 0
		if worse && !w.director.Excuses(t.object) {
			failing[t.socket()] = before
			evidence = seen.describe(t, seen.Answered > 0)
		}
	}

	return failing, evidence
}

// remaining returns the endpoints of a baseline that this director still holds.
func (w *Witness) remaining(baseline Baseline) (targets []target) {
	running := w.director.Running()
	states := w.director.States()

	var services []string
	for _, before := range baseline {
		source := running.SourceOf(before.endpoint.Addr())
		if before.isService() {
			services = append(services, running.CurrentKey(spec.KindVirtualServer, before.object.Name))
		} else if source != nil && states[source.Name] == spec.InstanceActive {
			targets = append(targets, localTarget(running, source.Name, before.socket()))
		}
	}

	for _, t := range w.targets(running.Of(services...)) {
		if _, known := baseline[t.socket()]; known && t.isService() && t.unfit == "" {
			targets = append(targets, t)
		}
	}

	slices.SortFunc(targets, func(a, b target) int { return a.endpoint.Compare(b.endpoint) })
	return targets
}
