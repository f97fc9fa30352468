package reach

import (
	"context"
	"maps"
	"net/netip"
	"net/url"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/sets"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	// roundTime is how long a round waits for replies.
	roundTime = 400 * time.Millisecond
	// lastCallTime is enough for a partner's kernel to reply on a LAN.
	lastCallTime = 20 * time.Millisecond
	// maxBystanders bounds the probes of hosts other than routers.
	maxBystanders = 8
)

// outcome is the result of one round on one network.
type outcome struct {
	// probed are the hosts that were sent a request. Only they can have missed it.
	probed []netip.Addr
	// routers are those that replied, and partner is set if one of the partners did.
	routers []netip.Addr
	partner bool
	// silent means that no host replied, and partnersGone that only hosts other than the partners did.
	silent, partnersGone bool
	// The adverts are counted while some network is silent. lastAdvert is when their number last increased in that time.
	counted    bool
	adverts    uint64
	lastAdvert time.Time
	// noCarrier is set only if the link is watched.
	noCarrier bool
	// err means that the round proves nothing about the neighbors.
	err error
}

// probe runs one round on a network. It asks the partners only if no router replies, and other hosts only if no partner does.
// thorough means that some network is silent.
func (w *Watcher) probe(ctx context.Context, n *network, thorough bool) (o outcome) {
	if n.watchesLink() {
		if _, down := w.Links.Carrier(n.iface); down != nil {
			return outcome{noCarrier: true, err: down}
		}
	}

	watchesSilence := n.yields && len(w.partners) > 0
	noRouter := len(n.last.routers) == 0
	needsPartners := noRouter || thorough

	var partners, bystander []netip.Addr
	if watchesSilence && needsPartners {
		partners = w.partnersOn(n)
	}
	if watchesSilence && noRouter && !n.last.partner {
		bystander = w.nextBystander(n, partners)
	} else {
		n.bystanders = bystanders{}
	}
	routers := slices.SortedFunc(maps.Keys(n.routers), netip.Addr.Compare)
	all := slices.Concat(routers, partners, bystander)

	// In a lasting silence the kernel needs the port's ARP budget, to look for its own neighbors. Any host shows the repair.
	o.probed = all
	if n.silence.isLost() {
		o.probed = inTurn(n.silence.misses, partners, slices.Concat(routers, bystander))
	}
	replied, err := w.solicit(ctx, n.iface, o.probed, roundTime)

	mayResign := n.silence.misses+1 >= lostAfter && !w.hasResigned(n)
	if mayResign && len(replied) == 0 && err == nil {
		// A partner that has returned during the round would receive the resignation, and take over without being ready.
		replied, err = w.solicit(ctx, n.iface, partners, lastCallTime)
	}
	if len(replied) > 0 && len(o.probed) < len(all) {
		var more []netip.Addr
		more, err = w.solicit(ctx, n.iface, sets.Difference(all, replied), roundTime)
		o.probed, replied = all, append(replied, more...)
	}
	n.bystanders.note(o.probed, replied)

	o.routers = slices.DeleteFunc(routers, func(a netip.Addr) bool { return !slices.Contains(replied, a) })
	o.partner = slices.ContainsFunc(partners, func(a netip.Addr) bool { return slices.Contains(replied, a) })
	o.partnersGone = len(replied) > 0 && len(partners) > 0 && !o.partner

	// An instance handles the loss of its carrier itself.
	unanswered := len(replied) == 0 && len(n.routers)+len(partners) > 0
	if unanswered && err == nil {
		_, err = w.Links.Carrier(n.iface)
	}
	o.silent, o.err = unanswered && watchesSilence, err

	if o.silent || thorough {
		o.counted, o.adverts, o.lastAdvert = true, w.advertsOn(n.usage), n.last.lastAdvert
		if n.last.counted && o.adverts > n.last.adverts {
			o.lastAdvert = time.Now()
		}
	}
	return o
}

// inTurn returns one host for a round. Every other turn is a partner's, whose return must be noticed before it takes over.
func inTurn(round int, partners, others []netip.Addr) []netip.Addr {
	hosts := partners
	othersAreNext := round%2 == 0 && len(others) > 0
	if othersAreNext || len(partners) == 0 {
		hosts = others
	}

	if len(hosts) == 0 {
		return nil
	}
	return []netip.Addr{hosts[round/2%len(hosts)]}
}

func (w *Watcher) hasResigned(n *network) bool {
	w.mu.Lock()
	defer w.mu.Unlock()

	for instance := range n.vips {
		if _, deaf := w.deaf[instance]; deaf {
			return true
		}
	}
	return false
}

// Disconnected reports whether neither the holder of a VIP nor any router replies now. A failed connection to the VIP then
// proves nothing about its holder. That is certain only if a router is known to reply, because some ignore probes.
func (w *Watcher) Disconnected(ctx context.Context, iface string, vip netip.Addr) (disconnected, certain bool) {
	on := attachment{iface, spec.FamilyOf(vip)}
	w.mu.Lock()
	controls, last := w.controls[on], w.lastRounds[on]
	w.mu.Unlock()
	if !last.hasRouters {
		return false, false
	}

	turn, cancel := context.WithTimeout(ctx, lastCallTime)
	defer cancel()
	result := w.send(ctx, turn, probes{iface: iface, to: slices.Concat(controls, []netip.Addr{vip}), times: 1, timeout: proofTime})
	if result.err != nil || len(result.replied) > 0 {
		return false, false
	}

	// The witness cannot wait for the budget, so the last round stands in for probes that were not sent.
	certain = len(controls) > 0
	if len(result.unsent) > 0 {
		return certain && last.routerless, certain
	}
	return true, certain
}

func (w *Watcher) routersOn(l *layout, on attachment) ([]netip.Addr, error) {
	routers, err := w.Neighbors.Routers(on.iface)
	routers = slices.Concat(routers, l.networks[on].gateways)

	w.mu.Lock()
	controls := w.controls[on]
	w.mu.Unlock()

	// A route may lead through this very director, which replies to its partners but never to itself.
	neverReplied := func(a netip.Addr) bool { return spec.FamilyOf(a) == on.family && !slices.Contains(controls, a) }
	if slices.ContainsFunc(routers, neverReplied) {
		_, own, _ := w.Links.Source(on.iface, on.family)
		routers = slices.DeleteFunc(routers, func(a netip.Addr) bool { return a == own.WithZone("") })
	}

	return l.neighbors(on, routers, maxRouters), err
}

// partnersOn returns the partners' addresses on a network. Until a partner has been read, only its endpoint can show one.
func (w *Watcher) partnersOn(n *network) []netip.Addr {
	var all []netip.Addr
	for _, name := range slices.Sorted(maps.Keys(w.partners)) {
		address, known := n.partners[name]
		if !known && len(n.partners) == 0 {
			address = w.endpointOn(n.iface, w.partners[name])
		}
		all = append(all, address)
	}
	return w.layout.neighbors(n.attachment, all, maxBystanders)
}

// endpointOn returns the address in an endpoint if that is in a subnet of an interface, or else the zero address.
func (w *Watcher) endpointOn(iface, endpoint string) netip.Addr {
	u, err := url.Parse(endpoint)
	if err != nil {
		return netip.Addr{}
	}

	address, _ := netip.ParseAddr(u.Hostname()) // no subnet contains the result for a name
	interfaces, _ := w.interfaces()             // nor is there a subnet after an error
	if !slices.ContainsFunc(interfaces[iface].Addresses, func(p netip.Prefix) bool { return p.Contains(address) }) {
		return netip.Addr{}
	}
	return address
}

func (w *Watcher) advertsOn(u *usage) (received uint64) {
	for _, instance := range u.advertisers {
		status, _ := w.Engine.InstanceStatus(instance)
		received += status.AdvertsReceived
	}
	return received
}
