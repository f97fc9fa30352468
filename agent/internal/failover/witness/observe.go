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

const (
	// requestTimeout covers a series of handshakes whose last one fails, and a busy host.
	requestTimeout = 2*spec.HandshakeTimeout + time.Second
	// tableSample is how many entries of the connection table are searched for a witness's handshakes.
	tableSample = 1024
	// maxStalls is how many rounds with a response may leave a service's counter unchanged. The kernel updates it every two
	// seconds.
	maxStalls = 2
)

// observe queries the other directors about some targets, until one of them has evidence. With hurry, it omits those whose
// last request failed.
func (w *Witness) observe(ctx context.Context, targets []target, handshakes int, hurry bool) map[netip.AddrPort]observation {
	d, results, servers := w.director.Running(), map[netip.AddrPort]observation{}, 0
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
	handshakes = min(handshakes, max(1, 2*servers), 1+spec.MaxWitnessEndpoints/max(1, len(open)))
	for _, partner := range w.partners() {
		if len(open) == 0 {
			break
		}
		report := w.query(ctx, partner, spec.WitnessRequest{Endpoints: open, Handshakes: handshakes}, hurry)
		w.mu.Lock()
		open = slices.DeleteFunc(open, func(endpoint netip.AddrPort) bool {
			seen := observation{Handshakes: report(endpoint), witness: partner}
			counts := seen.succeeded() || seen.failed() && w.records[endpoint] != nil && w.records[endpoint].proven[partner]
			if _, known := results[endpoint]; !known || counts || seen.failed() {
				results[endpoint] = seen
			}
			return counts
		})
		w.mu.Unlock()
	}
	return results
}

// partners returns the other directors. Those that have responded come first.
func (w *Witness) partners() []string {
	names := slices.Sorted(maps.Keys(w.director.Partners()))
	w.mu.Lock()
	defer w.mu.Unlock()
	slices.SortStableFunc(names, func(a, b string) int { return cmp.Compare(min(1, len(w.absent[a])), min(1, len(w.absent[b]))) })
	return names
}

// query sends one request, and returns the lookup of its results.
func (w *Witness) query(ctx context.Context, partner string, r spec.WitnessRequest, hurry bool) func(netip.AddrPort) spec.Handshakes {
	w.mu.Lock()
	absent := w.absent[partner]
	w.mu.Unlock()
	var report spec.WitnessReport
	if absent == "" || !hurry {
		var err error
		if report, err = w.askAdmitted(ctx, partner, r); err != nil {
			absent = err.Error()
		} else {
			absent = ""
		}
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

// audit returns the connection counters of the services among some targets, and reports those that the kernel lacks.
func (w *Witness) audit(ctx context.Context, targets []target) map[string]uint64 {
	running, services := w.director.Running(), map[string]spec.VirtualServer{}
	for _, t := range targets {
		if v, exists := running.VirtualServers[t.object.Name]; exists && t.audited {
			services[t.object.Name] = v
		}
	}
	if len(services) == 0 {
		return nil
	}
	counters, err := w.director.Scheduled(ctx, services)
	for name := range services {
		if _, exists := counters[name]; !exists && err == nil {
			w.director.Suspect(spec.KindVirtualServer.Named(name))
		}
	}
	return counters
}

// findInterceptions marks the answered handshakes that IPVS did not schedule. A small connection table shows that
// immediately. With a large one, the service's counter has to stay unchanged.
func (w *Witness) findInterceptions(targets []target, results map[netip.AddrPort]observation, counters map[string]uint64) {
	targets = slices.DeleteFunc(slices.Clone(targets), func(t target) bool { return !t.isService() || !results[t.endpoint].succeeded() })
	if len(targets) == 0 {
		return
	}
	// A router may translate the witness's address, and a rule on this host the endpoint.
	type portTo struct {
		port     uint16
		endpoint netip.AddrPort
	}
	clients, ports, read := map[netip.AddrPort]bool{}, map[portTo]bool{}, 0
	for e := range w.director.Table() {
		if read++; read > tableSample {
			break
		}
		clients[e.Client], ports[portTo{e.Client.Port(), e.Virtual}] = true, true
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, t := range targets {
		r, seen := w.recordOf(t), results[t.endpoint]
		count, known := counters[t.object.Name]
		if r.stalls++; count != r.scheduled || !known {
			r.scheduled, r.stalls = count, 0
		}
		// An empty table may be an unreadable one, and a counter of 0 one that the kernel does not update (run_estimation).
		conclusive := read <= tableSample && (read > 0 || r.stalls > 0) || count > 0 && r.stalls >= maxStalls
		seen.intercepted = conclusive && !clients[seen.Client] && !ports[portTo{seen.Client.Port(), t.endpoint}]
		results[t.endpoint] = seen
	}
}
