package reach

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// minExcuse is the least time for which an advert keeps a director from resigning in a silence.
const minExcuse = 30 * time.Second

// silence is a streak in which no host on a network replies. Any reply resets it.
type silence struct {
	streak
	began time.Time
	// adverts counts those that have arrived on this network, and lastAdvert is when one last did during the silence.
	adverts    uint64
	lastAdvert time.Time
	// partners has those that were asked during the silence, by name.
	partners map[string]standpoint
}

// standpoint is what a partner has reported about a network that is silent here.
type standpoint struct {
	// responds, attached, adverts and held are from the latest request.
	responds, attached bool
	adverts            uint64
	held               []netip.Addr
	// receivesSince is the number of misses here when the partner was first known to receive, or 0. It is never reset,
	// because a partner receives no more adverts once this director is muted.
	receivesSince int
}

func (s *silence) extend(round int, adverts uint64) {
	if s.misses == 0 {
		*s = silence{began: time.Now(), adverts: adverts, partners: map[string]standpoint{}}
	}
	s.miss(round)

	if adverts > s.adverts {
		s.lastAdvert = time.Now()
	}
	s.adverts = adverts
}

func (s *silence) end() { *s = silence{} }

func (s *silence) compare(resp response, theirs spec.AttachedNetwork, attached bool) {
	before := s.partners[resp.partner]
	now := standpoint{responds: resp.responded, attached: attached, adverts: theirs.Adverts, held: theirs.Held, receivesSince: before.receivesSince}

	receivesAdverts := before.attached && theirs.Adverts > before.adverts
	if receivesAdverts || len(theirs.Reached) > 0 || theirs.Receives {
		now.receivesSince = cmp.Or(now.receivesSince, s.misses)
	}
	s.partners[resp.partner] = now
}

// isDeaf reports whether nothing at all arrives. If adverts do, only the probes may be failing.
func (s *silence) isDeaf() bool { return s.isLost() && !s.isExcusedBy(s.lastAdvert) }

// isExcusedBy reports whether an advert arrived recently. The period grows with the silence, so that directors with the same
// failure pass the VIPs to each other less and less often.
func (s *silence) isExcusedBy(advert time.Time) bool {
	return advert.After(s.began) && time.Since(advert) < max(minExcuse, advert.Sub(s.began))
}

// receiver returns a partner for which the network has worked between two misses here, or "".
func (s *silence) receiver() string { return s.findReceiver(func(standpoint) bool { return true }) }

// successor returns such a partner that holds a VIP, or "".
func (s *silence) successor(vip netip.Addr) string {
	return s.findReceiver(func(p standpoint) bool { return slices.Contains(p.held, vip) })
}

func (s *silence) findReceiver(matches func(standpoint) bool) string {
	for _, name := range slices.Sorted(maps.Keys(s.partners)) {
		if p := s.partners[name]; p.receivesSince > 0 && s.misses > p.receivesSince && matches(p) {
			return name
		}
	}
	return ""
}

func (s *silence) readsPartner() bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(s.partners)), func(p standpoint) bool { return p.responds })
}

// deafness decides whether a group resigns although it cannot receive a successor's adverts. fault is set once a successor is
// known, so that the group also releases its VIPs.
func (w *Watcher) deafness(g *group) (deaf bool, fault string) {
	for _, on := range g.networks {
		n := w.networks[on]
		if !g.yields || !n.silence.isDeaf() {
			continue
		}

		for _, instance := range g.instances {
			if successor := n.silence.successor(n.vips[instance]); successor != "" {
				return true, fmt.Sprintf("no %s host responds on %s, and director %s is active", n.family, n.iface, successor)
			}
		}
		deaf = deaf || n.silence.receiver() != "" || w.resignsBlindly(g, &n.silence)
	}
	return deaf, ""
}

// resignsBlindly reports whether a group resigns without proof that a partner does better.
func (w *Watcher) resignsBlindly(g *group, s *silence) bool {
	// A partner that can be read would supply that proof.
	if s.readsPartner() {
		return false
	}

	// The other networks of the group may show that the partners are down, or that one of them has just been active.
	return !slices.ContainsFunc(g.networks, func(on attachment) bool {
		other := w.networks[on]
		return other.last.partnersGone || s.isExcusedBy(other.last.lastAdvert)
	})
}
