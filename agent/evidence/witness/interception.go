package witness

import (
	"context"
	"net/netip"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	// tableSample is how many entries of the connection table are searched for a witness's handshakes.
	tableSample = 1024
	// maxStalls is how many rounds with a response may leave a service's counter unchanged. The kernel updates it every two
	// seconds.
	maxStalls = 2
)

// audit returns the connection counters of the services among some targets, and reports those that the kernel lacks.
func (w *Witness) audit(ctx context.Context, targets []target) map[string]uint64 {
	running := w.director.Running()
	services := map[string]spec.VirtualServer{}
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
func (w *Witness) findInterceptions(targets []target, results map[socket]observation, counters map[string]uint64) {
	targets = slices.DeleteFunc(slices.Clone(targets), func(t target) bool { return !t.isService() || !results[t.socket()].succeeded() })
	if len(targets) == 0 {
		return
	}

	probePorts := map[uint16]bool{}
	for _, t := range targets {
		probePorts[results[t.socket()].Client.Port()] = true
	}
	table := w.sampleTable(probePorts)

	w.mu.Lock()
	defer w.mu.Unlock()
	for _, t := range targets {
		r := w.recordOf(t)
		count, known := counters[t.object.Name]
		if known && count == r.scheduled {
			r.stalls++
		} else {
			r.scheduled = count
			r.stalls = 0
		}

		// An empty table may be an unreadable one, so the counter has to confirm it.
		tableIsCredible := table.entries > 0 || r.stalls > 0
		tableProves := !table.truncated && tableIsCredible
		// A counter of 0 may be one that the kernel does not update (run_estimation).
		counterProves := count > 0 && r.stalls >= maxStalls
		conclusive := tableProves || counterProves

		seen := results[t.socket()]
		seen.intercepted = conclusive && !table.has(seen.Client, t.endpoint)
		results[t.socket()] = seen
	}
}

// sampledTable counts the first tableSample entries of the connection table, and has those that may be handshakes.
type sampledTable struct {
	entries   int
	truncated bool
	clients   map[netip.AddrPort]bool
	ports     map[portTo]bool
}

// portTo identifies a connection without its client's address.
type portTo struct {
	clientPort uint16
	endpoint   netip.AddrPort
}

// sampleTable keeps only the entries from some client ports, because a busy director would fill its maps in every round.
func (w *Witness) sampleTable(clientPorts map[uint16]bool) sampledTable {
	table := sampledTable{clients: map[netip.AddrPort]bool{}, ports: map[portTo]bool{}}
	for e := range w.director.Table() {
		if table.entries == tableSample {
			table.truncated = true
			break
		}

		table.entries++
		if clientPorts[e.Client.Port()] {
			table.clients[e.Client] = true
			table.ports[portTo{e.Client.Port(), e.Virtual}] = true
		}
	}

	return table
}

// has reports whether IPVS has an entry for a handshake. A partial match is enough, because a router may translate the
// witness's address, and a rule on this host may translate the endpoint.
func (t sampledTable) has(client, endpoint netip.AddrPort) bool {
	return t.clients[client] || t.ports[portTo{client.Port(), endpoint}]
}
