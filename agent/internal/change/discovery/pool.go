package discovery

import (
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// settleTime is how long directors may disagree about a server, in addition to one interval. It covers their resolvers' caches.
const settleTime = 2 * time.Minute

// pool decides which servers a virtual server has after each lookup. It does no I/O.
type pool struct {
	service string
	rule    *spec.Discovery
	// misses counts the complete listings that have omitted a stored server. Unlike a timer, it stops during an outage.
	misses map[netip.AddrPort]int
	// changed has the times at which servers recently joined or left.
	changed map[netip.AddrPort]time.Time
}

func newPool(service string, rule *spec.Discovery) *pool {
	return &pool{service, rule, map[netip.AddrPort]int{}, map[netip.AddrPort]time.Time{}}
}

// count records which stored servers a listing omits.
func (p *pool) count(stored servers, l listing) {
	maps.DeleteFunc(p.misses, func(address netip.AddrPort, _ int) bool {
		_, exists := stored[address]
		_, listed := l.servers[address]
		return listed || !exists
	})
	for address := range stored {
		if _, listed := l.servers[address]; !listed && l.err == nil {
			p.misses[address]++
		}
	}
}

// next returns the servers to store, and how many of them are only kept because the listed ones cannot serve. Adding a server
// is always safe, since it has to pass its health check. Anything else needs a complete listing that can serve.
func (p *pool) next(d spec.Desired, l listing, healthy func(netip.AddrPort) bool) (next servers, held int) {
	stored, trusted := d.RealServers[p.service], l.err == nil && p.canServe(d, l, healthy)
	next = maps.Clone(l.servers)
	for address, server := range stored {
		_, listed := l.servers[address]
		_, inMaintenance := d.Drains[p.service][address] // it must still be drained when it returns
		due := l.err == nil && !inMaintenance && time.Duration(p.misses[address]-1)*p.rule.Interval.Std() >= p.rule.RemoveAfter.Std()
		switch {
		case trusted && (listed || due):
		case due && len(stored) > spec.MaxDiscovered && !healthy(address): // bounds a pool whose new servers never pass
		default:
			if next[address] = server; due {
				held++
			}
		}
	}
	return next, held
}

// canServe reports whether the listed servers have the quorum without the others.
func (p *pool) canServe(d spec.Desired, l listing, healthy func(netip.AddrPort) bool) bool {
	if _, staged := d.Stages[p.service]; staged { // health describes the previous form
		return false
	}
	weight, quorum := 0, d.VirtualServers[p.service].Quorum
	for address, server := range l.servers {
		if _, drained := d.Drains[p.service][address]; !drained && healthy(address) {
			weight += server.Weight
		}
	}
	return weight >= max(1, quorum.Weight+quorum.Hysteresis)
}

// noteChanges records the servers that have joined or left.
func (p *pool) noteChanges(before, after servers, now time.Time) {
	for _, all := range []servers{before, after} {
		for address := range all {
			_, was := before[address]
			if _, is := after[address]; was != is {
				p.changed[address] = now
			}
		}
	}
}

func (p *pool) hasSettled(since, now time.Time) bool {
	return now.Sub(since) > settleTime+p.rule.Interval.Std()
}

// settling returns the value of spec.DiscoveryState.Settling.
func (p *pool) settling(now time.Time) (all []string) {
	maps.DeleteFunc(p.changed, func(_ netip.AddrPort, at time.Time) bool { return p.hasSettled(at, now) })
	for _, address := range slices.AppendSeq(slices.Collect(maps.Keys(p.changed)), maps.Keys(p.misses)) {
		all = append(all, address.String())
	}
	slices.Sort(all)
	return slices.Compact(all)
}
