package witness

import (
	"cmp"
	"context"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// requestTimeout covers a series of handshakes whose last one fails, its control, and a busy host.
const requestTimeout = 2*spec.HandshakeTimeout + time.Second

// inquiry is how some targets are probed.
type inquiry struct {
	handshakes int
	// skipAbsent omits the partners whose last request failed, so that the caller does not wait for their timeouts.
	skipAbsent bool
	// urgent omits those partners only after another one has reported a failure that clients share.
	urgent bool
	// control and trace request these even if no record calls for them.
	control, trace bool
}

// observe queries the other directors about some targets, until one of them has evidence.
func (w *Witness) observe(ctx context.Context, targets []target, how inquiry) map[socket]observation {
	d := w.director.Running()
	results := map[socket]observation{}

	servers := 0
	var open []target
	for _, t := range targets {
		if t.isService() {
			if harm := w.harm(ctx, d, t.object.Name); harm != "" {
				results[t.socket()] = observation{Handshakes: spec.Unusable(harm)}
				continue
			}
			servers = max(servers, len(d.RealServers[t.object.Name]))
		}
		open = append(open, t)
	}

	// A series has at most two handshakes per real server, and is shorter if many endpoints share the request.
	neededForPool := max(1, 2*servers)
	shareOfRequest := 1 + spec.MaxWitnessEndpoints/max(1, len(open))
	how.handshakes = min(how.handshakes, neededForPool, shareOfRequest)

	// A series would exhaust a rate limit.
	w.mu.Lock()
	for _, t := range open {
		r := w.recordOf(t)
		how.trace = how.trace || r.wantsTrace || r.pace.isSlowed()
		if r.pace.isSlowed() {
			how.handshakes = 1
			how.control = true
		}
	}
	w.mu.Unlock()

	for _, partner := range w.partners() {
		if len(open) == 0 {
			break
		}
		report := w.consult(ctx, partner, open, how)

		w.mu.Lock()
		open = slices.DeleteFunc(open, func(t target) bool {
			seen := report[t.socket()]
			counts := w.recordOf(t).isEvidence(seen)

			// A witness that is blocked altogether takes nothing away from one that does reach this director.
			earlier, known := results[t.socket()]
			addsFailure := seen.failed() && !earlier.blamesHolder()
			if !known || counts || addsFailure {
				results[t.socket()] = seen
				w.recordOf(t).wantsTrace = seen.wantsTrace
			}
			return counts
		})
		w.mu.Unlock()

		// A second witness may disprove the failure, but waiting for one that is down would prolong the outage in every round.
		if how.urgent && slices.ContainsFunc(open, func(t target) bool { return results[t.socket()].blamesHolder() }) {
			how.skipAbsent = true
		}
	}

	return results
}

// consult has one partner probe some targets, and screens its results.
func (w *Witness) consult(ctx context.Context, partner string, targets []target, how inquiry) map[socket]observation {
	tcp := spec.WitnessRequest{Handshakes: how.handshakes}
	udp := spec.WitnessRequest{Handshakes: 1, UDP: true}
	w.mu.Lock()
	for _, t := range targets {
		request := &tcp
		if t.udp {
			request = &udp
		}
		request.Endpoints = append(request.Endpoints, t.endpoint)
		request.Control = request.Control || how.control || !w.recordOf(t).proven[partner]
	}
	w.mu.Unlock()

	var overTCP, overUDP func(netip.AddrPort) spec.Handshakes
	tr := w.traceIf(how.trace, func() {
		var queries sync.WaitGroup
		if len(udp.Endpoints) > 0 {
			queries.Go(func() { overUDP = w.query(ctx, partner, udp, how.skipAbsent) })
		}
		if len(tcp.Endpoints) > 0 {
			overTCP = w.query(ctx, partner, tcp, how.skipAbsent)
		}
		queries.Wait()
	})

	results := map[socket]observation{}
	for _, t := range targets {
		lookUp := overTCP
		if t.udp {
			lookUp = overUDP
		}
		results[t.socket()] = w.screen(t, observation{Handshakes: lookUp(t.endpoint), witness: partner}, tr)
	}
	return results
}

// partners returns the other directors. Those that have responded come first.
func (w *Witness) partners() []string {
	names := slices.Sorted(maps.Keys(w.director.Partners()))

	w.mu.Lock()
	defer w.mu.Unlock()
	rank := func(partner string) int {
		if w.absent[partner] != "" {
			return 1
		}
		return 0
	}
	slices.SortStableFunc(names, func(a, b string) int { return cmp.Compare(rank(a), rank(b)) })
	return names
}

// query sends one request, and returns the lookup of its results.
func (w *Witness) query(ctx context.Context, partner string, r spec.WitnessRequest, skipAbsent bool) func(netip.AddrPort) spec.Handshakes {
	w.mu.Lock()
	absent := w.absent[partner]
	w.mu.Unlock()

	var report spec.WitnessReport
	if absent == "" || !skipAbsent {
		var err error
		report, err = w.askAdmitted(ctx, partner, r)
		w.noteLosses(partner, report)
		absent = ""
		if err != nil {
			absent = err.Error()
		}

		// A request that the caller has canceled shows nothing about the partner.
		w.mu.Lock()
		if ctx.Err() == nil {
			w.absent[partner] = absent
		}
		w.mu.Unlock()
	}

	return func(endpoint netip.AddrPort) spec.Handshakes {
		result, known := report.Results[endpoint]
		if !known || result.Outcome == spec.HandshakeUnusable {
			return spec.Unusable(partner + " cannot make test connections: " + cmp.Or(result.Reason, absent))
		}

		w.probes.Add(uint64(result.Answered))
		return result
	}
}
