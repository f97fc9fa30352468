package witness

import (
	"cmp"
	"context"
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// requestTimeout covers a series of handshakes whose last one fails, and a busy host.
const requestTimeout = 2*spec.HandshakeTimeout + time.Second

// partnerChoice selects the partners that get a request.
type partnerChoice int

const (
	allPartners partnerChoice = iota
	// responsivePartners omits those whose last request failed, so that the caller does not wait for their timeouts.
	responsivePartners
)

// observe queries the other directors about some targets, until one of them has evidence.
func (w *Witness) observe(ctx context.Context, targets []target, handshakes int, choice partnerChoice) map[netip.AddrPort]observation {
	d := w.director.Running()
	results := map[netip.AddrPort]observation{}

	servers := 0
	var open []netip.AddrPort
	for _, t := range targets {
		if t.isService() {
			if harm := w.harm(ctx, d, t.object.Name); harm != "" {
				results[t.endpoint] = observation{Handshakes: spec.Unusable(harm)}
				continue
			}
			servers = max(servers, len(d.RealServers[t.object.Name]))
		}
		open = append(open, t.endpoint)
	}

	// A series has at most two handshakes per real server, and is shorter if many endpoints share the request.
	neededForPool := max(1, 2*servers)
	shareOfRequest := 1 + spec.MaxWitnessEndpoints/max(1, len(open))
	handshakes = min(handshakes, neededForPool, shareOfRequest)

	for _, partner := range w.partners() {
		if len(open) == 0 {
			break
		}
		report := w.query(ctx, partner, spec.WitnessRequest{Endpoints: open, Handshakes: handshakes}, choice)

		w.mu.Lock()
		open = slices.DeleteFunc(open, func(endpoint netip.AddrPort) bool {
			seen := observation{Handshakes: report(endpoint), witness: partner}
			counts := w.isEvidence(endpoint, seen)
			if _, known := results[endpoint]; !known || counts || seen.failed() {
				results[endpoint] = seen
			}
			return counts
		})
		w.mu.Unlock()
	}

	return results
}

// isEvidence reports whether an observation makes other witnesses unnecessary. A failure does so only if its witness has
// succeeded before, because a firewall may block that director and not the clients. The caller must hold w.mu.
func (w *Witness) isEvidence(endpoint netip.AddrPort, seen observation) bool {
	if seen.succeeded() {
		return true
	}

	r := w.records[endpoint]
	return seen.failed() && r != nil && r.proven[seen.witness]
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
func (w *Witness) query(ctx context.Context, partner string, r spec.WitnessRequest, choice partnerChoice) func(netip.AddrPort) spec.Handshakes {
	w.mu.Lock()
	absent := w.absent[partner]
	w.mu.Unlock()

	var report spec.WitnessReport
	if absent == "" || choice == allPartners {
		var err error
		report, err = w.askAdmitted(ctx, partner, r)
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
			return spec.Unusable(partner + " cannot be a witness: " + cmp.Or(result.Reason, absent))
		}
		w.probes.Add(uint64(result.Answered))
		return result
	}
}
