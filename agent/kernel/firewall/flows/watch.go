package flows

import (
	"cmp"
	"fmt"
	"net/netip"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/firewall"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// routesLast is how long interfaces and routes are cached. There may be thousands of real servers to look up.
const routesLast = 10 * time.Second

// Watch reports whether the firewall drops the traffic of virtual servers. It is safe for concurrent use.
type Watch struct {
	// Rules returns the firewall, or nil if that is unknown. It returns the same value until the rules change.
	Rules func() *firewall.Host
	// Host returns a Director with its Interfaces and Routes.
	Host func() (Director, error)

	mu       sync.Mutex
	rules    *firewall.Host
	director Director
	expires  time.Time
	// droppers has the result for each packet that was evaluated with these rules.
	droppers map[packetKey]string
}

// Drop is what the firewall does to a virtual server. The zero value means that nothing is known to be dropped.
type Drop struct {
	Reason string
	// Total means that no connection works.
	Total bool
}

// Check evaluates a service on a director, whose Interfaces and Routes it fills in. It reports the packets that
// connections cannot do without.
func (w *Watch) Check(d Director, s Service) (drop Drop) {
	w.evaluate(d, func() {
		all := w.director.serviceFlows(s)
		drop.Total = len(all) > 0
		for _, f := range all {
			ofFlow := w.checkFlow(f, len(s.Servers))
			drop.Reason = cmp.Or(drop.Reason, ofFlow.Reason)
			drop.Total = drop.Total && ofFlow.Total
		}
	})
	return drop
}

// NeedsConntrack reports whether the responses of a service's nat servers pass only if net.ipv4.vs.conntrack is on. Whether its port
// is open does not matter, because that may come later.
func (w *Watch) NeedsConntrack(d Director, s Service) (needs bool) {
	d.Tracks = false
	w.evaluate(d, func() {
		for _, f := range w.director.serviceFlows(s) {
			for _, later := range f.Later {
				tracked := later.Packet
				tracked.State = firewall.Established

				isResponse := later.Packet.Path == firewall.Forward
				needs = needs || isResponse && w.dropper(later.Packet) != "" && w.dropper(tracked) == ""
			}
		}
	})
	return needs
}

// prepare discards the cached routes, results and entrances that are out of date. The caller holds mu.
func (w *Watch) prepare(rules *firewall.Host, d Director) error {
	if time.Now().After(w.expires) {
		host, err := w.Host()
		if err != nil {
			return err
		}
		w.director = host
		w.expires = time.Now().Add(routesLast)
		w.rules = nil
	}

	if w.rules != rules {
		w.rules = rules
		w.droppers = map[packetKey]string{}
	}

	d.Interfaces, d.Routes = w.director.Interfaces, w.director.Routes
	if d.Desired.Revision == w.director.Desired.Revision {
		d.carried = w.director.carried
	}
	w.director = d
	return nil
}

func (w *Watch) checkFlow(f Flow, servers int) (drop Drop) {
	if by := w.dropper(f.Packet); by != "" {
		return Drop{Reason: Describe(by, f.What, f.Effect), Total: true}
	}

	cut := 0
	for _, later := range f.Later {
		later.Packet.UntrackedIfInvalid = w.rules.AgentUntracks && !later.NAT

		// A drop can move a VIP. The states that connection tracking gives SCTP are too uncertain for that, so only doctor reports it.
		if len(later.needs) == 0 || later.Packet.Protocol == firewall.SCTP {
			continue
		}
		if by := w.dropper(later.Packet); by != "" {
			drop.Reason = cmp.Or(drop.Reason, Describe(by, later.What, later.Effect))
			cut += len(later.needs)
		}
	}

	drop.Total = cut > 0 && cut == servers
	if cut > 0 && !drop.Total {
		drop.Reason += fmt.Sprintf(" for %d of %d real servers", cut, servers)
	}
	return drop
}

// Describe explains that a firewall drops some traffic.
func Describe(by, what, effect string) string {
	return fmt.Sprintf("the firewall (%s) drops %s, so %s", by, what, effect)
}

// packetKey has what differs among the packets of services.
type packetKey struct {
	path                  firewall.Hook
	in, out               string
	protocol              firewall.Protocol
	from, to              netip.Prefix
	fromPorts, toPorts    firewall.Ports
	flags                 firewall.Flags
	state                 firewall.State
	asymmetric, untracked bool
}

// dropper names the part of the firewall that drops a packet, or returns "".
func (w *Watch) dropper(p firewall.Packet) string {
	key := packetKey{
		p.Path, p.In, p.Out, p.Protocol, p.From.Addresses, p.To.Addresses, p.From.Ports, p.To.Ports, p.Flags, p.State,
		p.Asymmetric, p.UntrackedIfInvalid,
	}

	by, known := w.droppers[key]
	if !known {
		if blocks := w.rules.Blocks(p); len(blocks) > 0 {
			by = blocks[0].String()
		}
		w.droppers[key] = by
	}
	return by
}

// Fate returns what the firewall does to one client's first packet to a VIP, and to the same port of an address that no
// rule names. Unknown rules count as none.
func (w *Watch) Fate(d Director, protocol spec.Protocol, client, to netip.AddrPort) (fate, elsewhere firewall.Fate) {
	w.evaluate(d, func() {
		service := Service{Spec: spec.VirtualServer{Address: to.Addr(), Protocol: protocol, Port: int(to.Port())}}
		for _, f := range w.director.serviceFlows(service) {
			f.Packet.From = firewall.At(client.Addr(), firewall.Port(client.Port()))
			fate = max(fate, w.rules.Fate(f.Packet))

			unspecified := firewall.Anywhere(to.Addr()).Addresses.Addr()
			f.Packet.To = firewall.At(unspecified, f.Packet.To.Ports)
			f.Packet.In = cmp.Or(f.Parent, f.Packet.In)
			elsewhere = max(elsewhere, w.rules.Fate(f.Packet))
		}
	})
	return fate, elsewhere
}

// evaluate calls f with mu held and the caches up to date, unless no rule is known.
func (w *Watch) evaluate(d Director, f func()) {
	rules := w.Rules()
	if rules == nil || rules.Empty() {
		return
	}

	w.mu.Lock()
	defer w.mu.Unlock()
	if w.prepare(rules, d) == nil { // after an error, the next call tries again
		f()
	}
}
