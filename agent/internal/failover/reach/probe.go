package reach

import (
	"cmp"
	"context"
	"maps"
	"net"
	"net/netip"
	"net/url"
	"slices"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	// roundTime is how long a round waits for replies. It allows one repeated request.
	roundTime = 400 * time.Millisecond
	// lastCallTime is enough for a partner's kernel to reply on a LAN.
	lastCallTime = 20 * time.Millisecond
	// maxBystanders bounds the probes of hosts other than routers.
	maxBystanders = 8
)

// outcome is the result of one round on one network.
type outcome struct {
	// routers are those that replied, and partner is set if one of the partners did.
	routers []netip.Addr
	partner bool
	// silent means that no host replied, and partnersGone that only hosts other than the partners did.
	silent, partnersGone bool
	// The adverts are counted while some network is silent. lastAdvert is when their number last increased in that time.
	counted    bool
	adverts    uint64
	lastAdvert time.Time
	// err means that the round proves nothing.
	err error
}

// probe runs one round on a network. It asks the partners only if no router replies, and other hosts only if no partner does.
// thorough means that some network is silent.
func (w *Watcher) probe(ctx context.Context, n *network, thorough bool) (o outcome) {
	watchesSilence := n.yields && len(w.partners) > 0
	noRouter := len(n.last.routers) == 0
	needsPartners := noRouter || thorough

	var partners, bystanders []netip.Addr
	if watchesSilence && needsPartners {
		partners = w.partnersOn(n)
	}
	if watchesSilence && noRouter && !n.last.partner && w.Recent != nil {
		recent, _ := w.Recent(n.iface) // without them, the routers and partners decide
		bystanders = slices.DeleteFunc(w.layout.neighbors(n.attachment, recent, maxBystanders), func(a netip.Addr) bool {
			return n.routers[a] != nil || slices.Contains(partners, a)
		})
	}

	// The time starts only now, so that a slow listing of the kernel's tables is not a miss.
	round, cancel := context.WithTimeout(ctx, roundTime)
	defer cancel()

	routers := slices.Collect(maps.Keys(n.routers))
	replied, err := w.solicit(round, n.iface, slices.Concat(routers, partners, bystanders), 1)
	if decisive := n.silence.misses+1 >= lostAfter; decisive && len(replied) == 0 && err == nil {
		replied, err = w.lastCall(ctx, n.iface, partners)
	}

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

// lastCall probes the partners once more at the end of a round that may make this director resign. One that has returned
// during the round would receive the resignation, and take over without being ready.
func (w *Watcher) lastCall(ctx context.Context, iface string, partners []netip.Addr) (replied []netip.Addr, _ error) {
	ctx, cancel := context.WithTimeout(ctx, lastCallTime)
	defer cancel()
	return w.solicit(ctx, iface, partners, 1)
}

// Disconnected reports whether neither the holder of a VIP nor any router replies now, although a router is known to. A failed
// connection to the VIP then proves nothing about its holder.
func (w *Watcher) Disconnected(ctx context.Context, iface string, vip netip.Addr) bool {
	w.mu.Lock()
	controls := w.controls[attachment{iface, spec.FamilyOf(vip)}]
	w.mu.Unlock()
	if len(controls) == 0 {
		return false
	}

	ctx, cancel := context.WithTimeout(ctx, proofTime)
	defer cancel()
	replied, err := w.solicit(ctx, iface, append([]netip.Addr{vip}, controls...), 1)
	return err == nil && len(replied) == 0
}

// solicit returns the addresses that reply several times in a row.
func (w *Watcher) solicit(ctx context.Context, iface string, addresses []netip.Addr, times int) (replied []netip.Addr, failure error) {
	var mu sync.Mutex
	concurrently(addresses, func(address netip.Addr) {
		ok, err := true, error(nil)
		for i := 0; ok && i < times; i++ {
			ok, err = w.Neighbors.Solicit(ctx, iface, address, func(net.HardwareAddr) bool { return true })
		}

		mu.Lock()
		defer mu.Unlock()
		failure = cmp.Or(failure, err)
		if ok {
			replied = append(replied, address)
		}
	})
	return replied, failure
}

// concurrently calls a function for each item. It starts no goroutine for a single one, which would wake another thread.
func concurrently[T comparable](items []T, do func(T)) {
	if len(items) == 0 {
		return
	}

	var others sync.WaitGroup
	for _, item := range items[1:] {
		others.Go(func() { do(item) })
	}
	do(items[0])
	others.Wait()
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
