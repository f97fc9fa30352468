package reach

import (
	"net/netip"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/sets"
)

// A bystander is a recent neighbor that is neither a router nor a partner. Its reply shows that a director which has lost both
// still receives. A round has room for one, so they take turns, beginning with the most recently used.
//
// Clients talk only to the holder, so a backup borrows the bystanders of its partners. On a network without a router, nothing
// else shows whose switch port has failed.

// bystanders is the zero value while a router or a partner replies. Its slices are replaced and never modified.
type bystanders struct {
	// own outlasts the kernel's entries, which the failure itself ends.
	own, borrowed []netip.Addr
	// queue has those that have yet to miss a probe.
	queue []netip.Addr
	// responding has the one that replied in the last round, if it did.
	responding []netip.Addr
}

// nextBystander returns the bystander of a round, if there is one.
func (w *Watcher) nextBystander(n *network, partners []netip.Addr) []netip.Addr {
	b := &n.bystanders
	usable := func(addresses ...[]netip.Addr) []netip.Addr {
		others := slices.DeleteFunc(slices.Concat(addresses...), func(a netip.Addr) bool {
			return n.routers[a] != nil || slices.Contains(partners, a)
		})
		return w.layout.neighbors(n.attachment, others, maxBystanders)
	}

	if len(b.queue) == 0 {
		recent, _ := w.Recent(n.iface) // without them, the routers and partners decide
		b.own = usable(recent, b.own)
		b.queue = slices.Concat(usable(b.borrowed), b.own)
	}
	return b.queue[:min(len(b.queue), 1)]
}

// note takes the result of a round. A bystander keeps its turn until it misses a probe.
func (b *bystanders) note(probed, replied []netip.Addr) {
	b.queue = sets.Difference(b.queue, sets.Difference(probed, replied))

	b.responding = nil
	if len(b.queue) > 0 && slices.Contains(replied, b.queue[0]) {
		b.responding = b.queue[:1]
	}
}
