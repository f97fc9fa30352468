package drain

import (
	"cmp"
	"math"
	"net/netip"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/detour"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// acquireTime is how long a takeover of some instances may prepare rules. A late announcement only delays packets, whereas one
// without rules resets connections. But the move may also end an outage, so there is a limit.
func acquireTime(instances int) time.Duration {
	const first, further, most = 500 * time.Millisecond, 50 * time.Millisecond, 2 * time.Second
	return min(first+time.Duration(instances-1)*further, most)
}

// forwarding is the passing on of packets to one former holder.
type forwarding struct {
	to formerHolder
	// justified is when that director was last seen to need the packets.
	justified time.Time
	renewed   time.Time
	packets   uint64
	// interrupted is when the rules were last found missing.
	interrupted time.Time
	// serviceFails means that clients would gain nothing from reconnecting to this director.
	serviceFails bool
}

// formerHolder is the destination of forwarded packets. Its addresses matter only if the instance spans networks.
type formerHolder struct {
	source    netip.Addr
	addresses []netip.Addr
}

// Acquiring is called before the VIPs are added and announced.
//
// It assumes that a live predecessor drains. Asking first would delay a move that ends an outage, whereas needless
// forwarding does not affect new connections.
func (c *Coordinator) Acquiring(moves []Move) {
	deadline := time.Now().Add(acquireTime(len(moves)))
	addresses := c.partners.addressesOf(c.spanningPeers(moves))

	c.mu.Lock()
	defer c.mu.Unlock()

	var prepared []*router
	for _, m := range moves {
		r := c.routers[m.Router]
		if r == nil {
			continue
		}

		r.holds, r.moved, r.peer, r.cannotForward = true, time.Now(), m.Peer, ""
		r.status, r.marked = spec.VIPDrain{}, nil
		if r.enabled {
			r.arriving = slices.Clone(r.vips)
		}
		if r.drain != nil {
			c.endDrain(r, "the VIPs have returned")
		}

		if r.drains() && m.Peer.IsValid() && c.prepare(r, formerHolder{m.Peer, addresses[m.Peer]}, deadline) {
			prepared = append(prepared, r)
		} else {
			c.noteMove(r)
		}
	}

	for _, r := range prepared {
		c.forward(r, formerHolder{r.peer, addresses[r.peer]})
		c.noteMove(r)
	}
}

// prepare reports whether a router can forward to its predecessor before it announces the VIPs.
func (c *Coordinator) prepare(r *router, to formerHolder, deadline time.Time) bool {
	const tooLate = "announcing the VIPs before their drain is ready, which resets busy connections"

	switch {
	case r.spansNetworks() && len(to.addresses) == 0:
		c.config.Log.Warn(tooLate, "instance", r.name, "reason", "the former holder has not reported its addresses")
	case time.Now().After(deadline):
		c.config.Log.Warn(tooLate, "instance", r.name, "reason", "the rules of other instances took too long")
	default:
		c.config.Kernel.Prepare(r.id.String(), c.rules(r, to))
		return true
	}
	return false
}

// spanningPeers returns the predecessors whose other addresses are needed.
func (c *Coordinator) spanningPeers(moves []Move) (peers []netip.Addr) {
	c.mu.Lock()
	defer c.mu.Unlock()

	for _, m := range moves {
		if r := c.routers[m.Router]; r != nil && r.drains() && r.spansNetworks() && m.Peer.IsValid() {
			peers = append(peers, m.Peer)
		}
	}
	return peers
}

// superviseForwarding directs the packets to the former holder that is next in line, for as long as there is one.
func (c *Coordinator) superviseForwarding(r *router, v view) {
	f := r.forwarding
	mayBegin := r.seeksFormerHolder() || r.drain != nil
	if f == nil && !mayBegin {
		return
	}

	// A partner that has yet to respond may be the present destination, or may need the packets after it.
	awaitsPartner := f != nil && len(v.unread) > 0 && time.Since(f.justified) < detour.Lease
	next, found := r.nextInLine(v)
	switch {
	case r.cannotForward != "":
	case r.isReturningVIPs(v):
		c.renewForwarding(r)
	case awaitsPartner && !v.includes(f.to.source):
		c.renewForwarding(r)
	case found:
		c.forward(r, formerHolder{next.Source, next.drain.Addresses})
		if r.forwarding != nil {
			r.forwarding.justified = next.read
			r.forwarding.serviceFails = r.holds && c.config.Failure(r.name).Reason != ""
		}
	case awaitsPartner && r.age() < announceTime:
		c.renewForwarding(r)
	default:
		c.stopForwarding(r)
	}
}

// isReturningVIPs reports whether the destination of the packets is taking the VIPs back. Its drain ends before it announces
// them, so neighbors still send the packets of its connections here.
func (r *router) isReturningVIPs(v view) bool {
	f := r.forwarding
	if f == nil {
		return false
	}

	_, taken := v.find(func(c counterpart) bool { return c.Source == f.to.source && c.drain.Holds })
	if r.holds {
		return taken && time.Since(f.justified) < settleTime
	}
	return taken && r.age() < announceTime
}

// nextInLine returns the draining partner that released the VIPs last before this director did. Packets thus visit each
// former holder once, from the latest to the earliest.
func (r *router) nextInLine(v view) (next counterpart, found bool) {
	for _, other := range v.others {
		// The predecessor releases the VIPs only after this director has announced them. With many instances, that can be
		// long after it has left the active state.
		isBehind := r.holds && other.State != spec.InstanceActive
		mayRelease := r.seeksFormerHolder() || isBehind
		if mayRelease && other.Source == r.peer && other.drain.Holds {
			return other, true
		}

		// After two moves in quick succession, the predecessor may release the VIPs as late as this director does.
		isDestination := r.forwarding != nil && r.forwarding.to.source == other.Source
		isLatePredecessor := isDestination && other.released().Before(r.moved.Add(pollInterval))

		isEarlier := r.holds || other.released().Before(r.moved) || isLatePredecessor
		isLatest := !found || other.released().After(next.released())
		if other.drain.Drains && isEarlier && isLatest {
			next, found = other, true
		}
	}
	return next, found
}

func (c *Coordinator) forward(r *router, to formerHolder) {
	if r.forwarding == nil || r.forwarding.to.source != to.source {
		r.forwarding = &forwarding{}
	}

	r.forwarding.to, r.forwarding.justified = to, time.Now()
	c.renewForwarding(r)
}

func (c *Coordinator) renewForwarding(r *router) {
	f := r.forwarding
	if flushed := r.flushed.Swap(false); !flushed && time.Since(f.renewed) < renewInterval {
		if forwarded, _, err := c.config.Kernel.Packets(r.id.String()); err == nil {
			f.packets = forwarded
		}
		return
	}

	f.renewed = time.Now()
	rules := c.rules(r, f.to)
	rules.Interrupted = func() {
		if time.Since(f.interrupted) >= interruptionNotice {
			c.config.Log.Warn(rulesWereMissing, "instance", r.name)
		}
		f.interrupted = time.Now()
	}
	rules.Flushed = func() {
		r.flushed.Store(true)
		c.trigger()
	}
	if err := c.config.Kernel.Forward(r.id.String(), rules); err != nil {
		c.config.Log.Warn("cannot pass open connections on to the former holder", "instance", r.name, "error", err)
		r.cannotForward = err.Error()
		c.stopForwarding(r)
	}
}

func (c *Coordinator) rules(r *router, to formerHolder) detour.Forwarding {
	if !r.spansNetworks() {
		to.addresses = nil
	}
	return detour.Forwarding{VIPs: r.vips, To: append(slices.Clone(to.addresses), to.source), Except: c.balancedPorts(r)}
}

func (c *Coordinator) stopForwarding(r *router) {
	if r.forwarding == nil {
		return
	}

	r.forwarding = nil
	if err := c.config.Kernel.StopForwarding(r.id.String()); err != nil {
		c.config.Log.Warn("cannot remove the forwarding rules of a drain; they expire", "instance", r.name, "error", err)
	}
}

// balancedPorts returns the ports of the virtual servers on a router's VIPs, in a stable order.
func (c *Coordinator) balancedPorts(r *router) (all []detour.Ports) {
	for _, service := range c.config.Running().VirtualServers {
		if service.Protocol != spec.TCP || !r.has(service.Address) {
			continue
		}

		if service.Port == 0 {
			all = append(all, detour.Ports{Address: service.Address, Last: math.MaxUint16})
		}
		for _, ports := range service.Ports() {
			all = append(all, detour.Ports{Address: service.Address, First: ports.First, Last: ports.Last})
		}
	}

	c.learnMarkedPorts(r)
	for endpoint := range r.marked {
		all = append(all, detour.Ports{Address: endpoint.Addr(), First: endpoint.Port(), Last: endpoint.Port()})
	}

	slices.SortFunc(all, func(a, b detour.Ports) int {
		return cmp.Or(a.Address.Compare(b.Address), cmp.Compare(a.First, b.First))
	})
	return all
}
