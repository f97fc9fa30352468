package ipvs

import "net/netip"

// Placement specifies how the mh scheduler assigns hash slots to the destinations of a desired service. Directors with the
// same destinations send a client to the same one only if two more properties match, which the kernel does not report
// directly (ip_vs_mh.c):
//
//   - The order in which destinations were added decides which one gets a contested slot.
//   - A destination's slots depend on its last nonzero weight. One that was added with weight 0 has none.
type Placement struct {
	// Reorder removes and re-adds destinations that are out of order. They are missing for a few microseconds, and keep
	// their connections, unless net.ipv4.vs.expire_nodest_conn is set.
	Reorder bool
	// Weights determine the hash slots of destinations with weight 0.
	Weights map[netip.AddrPort]uint32
}

// outOfOrder returns the destinations to re-add so that all are in address order.
func (s Service) outOfOrder(actual Service) map[netip.AddrPort]bool {
	reorders := s.Placement != nil && s.Placement.Reorder
	orderKnown := len(actual.Order) == len(actual.Destinations)
	if !reorders || !orderKnown {
		return nil
	}

	position := make(map[netip.AddrPort]int, len(actual.Order))
	for i, server := range actual.Order {
		position[server] = i
	}

	// Additions are appended, so only a prefix of the desired order can stay.
	last := -1
	inPrefix := true
	out := map[netip.AddrPort]bool{}
	for _, server := range s.Addresses() {
		at, present := position[server]
		inPrefix = inPrefix && present && at > last
		if inPrefix {
			last = at
		} else if present {
			out[server] = true
		}
	}
	return out
}

// addition returns the operations that add a destination. One of weight 0 is first added with a weight, to get its hash
// slots.
func (s Service) addition(key ServiceKey, server netip.AddrPort) []Op {
	op := Op{Action: AddDestination, Service: key, Server: server, Destination: s.Destinations[server]}
	if s.Placement == nil || op.Destination.Weight != 0 || s.Placement.Weights[server] == 0 {
		return []Op{op}
	}

	quiesced := op
	quiesced.Action = EditDestination
	op.Destination.Weight = s.Placement.Weights[server]
	return []Op{op, quiesced}
}
