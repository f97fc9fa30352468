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

// pool decides which servers a virtual server has after each lookup. It does no I/O, and only its watcher changes it.
//
// A server joins when it is first listed. It becomes due for removal once complete listings have omitted it for remove_after,
// and leaves when the listed servers can serve without it. Listing it again resets its count.
type pool struct {
	service string
	rule    *spec.Discovery
	// misses counts the complete listings that have omitted a stored server. Unlike a timer, it stops during an outage.
	misses map[netip.AddrPort]int
	// changed has the times at which servers recently joined or left.
	changed map[netip.AddrPort]time.Time
}

func newPool(service string, rule *spec.Discovery) *pool {
	return &pool{service: service, rule: rule, misses: map[netip.AddrPort]int{}, changed: map[netip.AddrPort]time.Time{}}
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
func (p *pool) next(d spec.Desired, l listing, healthy func(netip.AddrPort) bool) (next servers, overdue int) {
	stored := d.RealServers[p.service]
	complete := l.err == nil
	trusted := complete && p.canServe(d, l, healthy)
	oversized := len(stored) > spec.MaxDiscovered

	next = maps.Clone(l.servers)
	for address, server := range stored {
		_, listed := l.servers[address]
		due := complete && p.isDue(d, address)

		switch {
		case trusted && listed:
		// The server gets its listed weight and priority.
		case trusted && due:
		// The server leaves.
		case due && oversized && !healthy(address):
		// The server leaves too, which bounds a pool whose new servers never pass.
		case due:
			next[address] = server
			overdue++
		default:
			next[address] = server
		}
	}
	return next, overdue
}

// isDue reports whether a stored server has been omitted for long enough to be removed.
func (p *pool) isDue(d spec.Desired, address netip.AddrPort) bool {
	// A server in maintenance stays, because it must still be drained when it returns.
	if _, inMaintenance := d.Drains[p.service][address]; inMaintenance {
		return false
	}

	omittedFor := time.Duration(p.misses[address]-1) * p.rule.Interval.Std()
	return omittedFor >= p.rule.RemoveAfter.Std()
}

// canServe reports whether the listed servers have the quorum without the others.
func (p *pool) canServe(d spec.Desired, l listing, healthy func(netip.AddrPort) bool) bool {
	// During a stage, the health of the servers describes the previous form.
	if _, staged := d.Stages[p.service]; staged {
		return false
	}

	weight := 0
	for address, server := range l.servers {
		if _, drained := d.Drains[p.service][address]; !drained && healthy(address) {
			weight += server.Weight
		}
	}

	quorum := d.VirtualServers[p.service].Quorum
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
