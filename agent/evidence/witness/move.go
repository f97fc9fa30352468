package witness

import (
	"context"
	"net/netip"
	"slices"
	"sync"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Working returns the endpoints on the VIPs of an instance that worked, with each of their protocols, when this director
// last held them.
func (w *Witness) Working(instance string) (all []netip.AddrPort) {
	vips := w.director.Running().VRRPInstances[instance].VIPs()

	w.mu.Lock()
	defer w.mu.Unlock()
	for s, r := range w.records {
		if !r.working || !slices.Contains(vips, s.endpoint.Addr()) {
			continue
		}
		if other := w.records[socket{s.endpoint, !s.udp}]; other == nil || other.working {
			all = append(all, s.endpoint)
		}
	}

	slices.SortFunc(all, netip.AddrPort.Compare)
	return slices.Compact(all)
}

// ProbeMove probes endpoints that worked on the former holder, once each. No means that one fails although the witness reaches
// this director, and no rate limit explains that. A lost packet can cause it, so the caller has to repeat the call.
func (w *Witness) ProbeMove(ctx context.Context, endpoints []netip.AddrPort) map[netip.AddrPort]spec.Answer {
	targets := slices.DeleteFunc(w.targets(w.director.Running()), func(t target) bool {
		return t.unfit != "" || !slices.Contains(endpoints, t.endpoint)
	})
	targets = targets[:min(len(targets), spec.MaxWitnessEndpoints)]

	w.mu.Lock()
	for _, t := range targets {
		w.recordOf(t).worked = true
	}
	w.mu.Unlock()

	results := w.observe(ctx, targets, inquiry{handshakes: 1, control: true, trace: true, urgent: true})

	answers := map[netip.AddrPort]spec.Answer{}
	for _, t := range targets {
		seen := results[t.socket()]
		if seen.succeeded() {
			w.mu.Lock()
			w.recordOf(t).prove(seen.witness)
			w.mu.Unlock()
		}

		// The worse of an endpoint's protocols decides.
		answer := w.afterMove(t, seen)
		if other, known := answers[t.endpoint]; !known || other.Verdict == spec.VerdictYes || answer.Verdict == spec.VerdictNo {
			answers[t.endpoint] = answer
		}
	}

	for _, endpoint := range endpoints {
		if _, known := answers[endpoint]; !known {
			answers[endpoint] = unverified("the new active director does not test " + endpoint.String())
		}
	}
	return answers
}

func (w *Witness) afterMove(t target, seen observation) spec.Answer {
	switch {
	case seen.succeeded():
		return spec.Answer{Verdict: spec.VerdictYes, Reason: spec.ReasonWitnessed}
	case !seen.failed():
		return unverified(seen.Reason)
	case t.isService() && w.director.Excuses(t.object):
		return unverified(seen.describe(t, false) + ", which its health checks explain")
	case seen.blamesHolder():
		return seen.failure(t, false)
	}
	return seen.doubt(t)
}

// blamesHolder reports whether a probe has failed although its witness reaches this director.
func (o observation) blamesHolder() bool { return o.controlled || o.WrongSource.IsValid() }

// Remember notes which endpoints have worked for this director as a witness, so that it knows them after a takeover. With
// the control, it also tells the holder which ones have worked before.
func (w *Witness) Remember(request spec.WitnessRequest, report spec.WitnessReport) {
	running := w.director.Running()
	configured := sync.OnceValue(func() map[socket]bool { return socketsOf(running) })

	w.mu.Lock()
	defer w.mu.Unlock()
	for endpoint, result := range report.Results {
		t := target{endpoint: endpoint, udp: request.UDP}
		if r := w.records[t.socket()]; r != nil && r.worked {
			result.Worked = request.Control
			report.Results[endpoint] = result
		} else if result.Answered > 0 && configured()[t.socket()] {
			w.recordOf(t).worked = true
		}
	}
}
