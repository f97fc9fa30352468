package realserver

import (
	"iter"
	"net/netip"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/conntable"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// sampleSize bounds the cost of a round. The kernel lists entries by their hash, so two samples mostly have the same ones.
const sampleSize = 1024

// minShared is how many entries two partial samples need in common to show that the table has kept its order.
const minShared = 32

// progress is how far a client's connection has come.
type progress int

const (
	// halfOpen means that the client has not acknowledged a response to its SYN.
	halfOpen progress = iota + 1
	// reset may be a closed port, or a client that ends its connections in that way.
	reset
	established
	// finished means that an established connection was closed in order.
	finished
)

type connection struct{ client, virtual, server netip.AddrPort }

// sample has the first entries of the table. The zero value means that none was taken.
type sample struct {
	// listed has the entries in the kernel's order, and entries has the same ones.
	listed  []connection
	entries map[connection]entry
}

type entry struct {
	// progress is 0 unless this director has scheduled the entry for a TCP client.
	progress progress
	position int
}

// readSample reserves room for the expected number of entries, since growing in steps leaves as much garbage again.
func readSample(table iter.Seq[conntable.Entry], directors map[netip.Addr]bool, expected int) sample {
	s := sample{listed: make([]connection, 0, expected), entries: make(map[connection]entry, expected)}
	for e := range table {
		c := connection{e.Client, e.Virtual, e.Server}
		if e.Protocol == "TCP" && e.Local && !e.IsTemplate() && !directors[e.Client.Addr()] {
			s.entries[c] = entry{progressOf(e.State), len(s.listed)}
		} else if _, isListed := s.entries[c]; !isListed {
			s.entries[c] = entry{position: len(s.listed)}
		}

		s.listed = append(s.listed, c)
		if len(s.listed) == sampleSize {
			break
		}
	}
	return s
}

func (s sample) isPartial() bool { return len(s.listed) >= sampleSize }

// hasFailedClient reports whether a connection to a real server is half open or reset. One without a port has connections to any.
func (s sample) hasFailedClient(server netip.AddrPort) bool {
	for c, e := range s.entries {
		isItsOwn := c.server == server || server.Port() == 0 && c.server.Addr() == server.Addr()
		if isItsOwn && (e.progress == halfOpen || e.progress == reset) {
			return true
		}
	}
	return false
}

// coveredBy returns the entries in the part of the table that an earlier sample has read too. As entries expire, a sample of a large
// table reaches further, and the old connections that it finds there would look new.
//
// No such part is known if the kernel has reordered the table, as Linux 7.2 does when it resizes it. About every second shared
// entry is then out of order. Otherwise only a reused client port moves one.
func (s sample) coveredBy(previous sample) (_ []connection, isKnown bool) {
	if !previous.isPartial() {
		return s.listed, previous.entries != nil
	}

	var shared, outOfOrder, lastPosition, end int
	for i, c := range s.listed {
		before, isShared := previous.entries[c]
		if !isShared {
			continue
		}

		if before.position < lastPosition {
			outOfOrder++
		}
		shared, lastPosition, end = shared+1, before.position, i+1
	}
	return s.listed[:end], shared >= minShared && outOfOrder < shared/4
}

func progressOf(state string) progress {
	switch state {
	case "SYN_RECV", "SYN_SENT", "SYNACK":
		return halfOpen
	case "CLOSE", "NONE":
		return reset
	case "ESTABLISHED":
		return established
	}
	return finished
}

// observation has some clients of one real server since the last sample.
type observation struct {
	// halfOpen are all connections in that state, and stuck those that had it in the last sample too.
	halfOpen, stuck []connection
	// served have completed a handshake. refused were reset, perhaps before one.
	served, refused []netip.Addr
	// unproven look served or refused. But with sloppy_tcp, one stray packet creates the same entry.
	unproven []netip.Addr
}

// observations are those of one virtual server, by the server in the connections.
type observations map[netip.AddrPort]*observation

// since compares two samples, if that is possible. An old connection proves nothing, because its entry outlasts a failure by up to
// 15 minutes.
func (s sample) since(previous sample, services map[string]spec.VirtualServer, isSloppy bool) (_ map[string]observations, isKnown bool) {
	covered, isKnown := s.coveredBy(previous)
	if !isKnown || len(covered) == 0 {
		return nil, isKnown
	}

	all := map[string]observations{}
	serviceAt := indexOf(services)
	for _, c := range covered {
		before, now := previous.entries[c].progress, s.entries[c].progress
		isNews := now == halfOpen || before == 0 || before == halfOpen
		if now == 0 || !isNews {
			continue
		}

		name, found := serviceAt(c.virtual)
		if !found {
			continue
		}
		if all[name] == nil {
			all[name] = observations{}
		}
		if all[name][c.server] == nil {
			all[name][c.server] = &observation{}
		}
		all[name][c.server].add(c, before, now, isSloppy)
	}
	return all, true
}

func (o *observation) add(c connection, before, now progress, isSloppy bool) {
	mayBeStray := isSloppy && before != halfOpen && now != finished

	switch {
	case now == halfOpen:
		o.halfOpen = append(o.halfOpen, c)
		if before == halfOpen {
			o.stuck = append(o.stuck, c)
		}
	case mayBeStray:
		o.unproven = append(o.unproven, c.client.Addr())
	case now == reset:
		o.refused = append(o.refused, c.client.Addr())
	default:
		o.served = append(o.served, c.client.Addr())
	}
}

// of merges the observations of a real server. One without a port has connections to any.
func (all observations) of(server netip.AddrPort) (merged observation) {
	if o := all[server]; o != nil {
		return *o
	}

	for at, o := range all {
		if server.Port() == 0 && at.Addr() == server.Addr() {
			merged.halfOpen = append(merged.halfOpen, o.halfOpen...)
			merged.stuck = append(merged.stuck, o.stuck...)
			merged.served = append(merged.served, o.served...)
			merged.refused = append(merged.refused, o.refused...)
			merged.unproven = append(merged.unproven, o.unproven...)
		}
	}
	return merged
}

// indexOf returns a function that finds the service of an endpoint. As in IPVS, one for all ports comes last.
func indexOf(services map[string]spec.VirtualServer) func(netip.AddrPort) (name string, found bool) {
	byPort := map[netip.AddrPort]string{}
	withRanges := map[netip.Addr][]string{}
	for name, v := range services {
		if v.HasAdditionalPorts() {
			withRanges[v.Address] = append(withRanges[v.Address], name)
		} else {
			byPort[netip.AddrPortFrom(v.Address, uint16(v.Port))] = name
		}
	}

	return func(at netip.AddrPort) (string, bool) {
		if name, found := byPort[at]; found {
			return name, true
		}
		for _, name := range withRanges[at.Addr()] {
			if v := services[name]; slices.ContainsFunc(v.Ports(), func(r spec.PortRange) bool { return r.Contains(at.Port()) }) {
				return name, true
			}
		}

		name, found := byPort[netip.AddrPortFrom(at.Addr(), 0)]
		return name, found
	}
}
