package unanswered

import (
	"iter"
	"net/netip"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/agent/internal/kernel/conntable"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// sampleSize bounds the cost of a round. The kernel lists entries by their hash, so two samples mostly have the same ones.
const sampleSize = 1024

// progress is how far a client's connection has come.
type progress int

const (
	// halfOpen means that the client has not acknowledged a response to its SYN.
	halfOpen progress = iota + 1
	// reset may be a closed port, or a client that ends its connections in that way.
	reset
	established
)

type connection struct{ client, virtual, server netip.AddrPort }

// sample has the first entries of the table. The zero value means that none was taken.
type sample struct {
	// listed has the entries in the kernel's order.
	listed []connection
	// progress has all of them. It is 0 unless this director has scheduled the entry for a TCP client.
	progress map[connection]progress
}

// readSample reserves room for the expected number of entries, since growing in steps leaves as much garbage again.
func readSample(table iter.Seq[conntable.Entry], directors map[netip.Addr]bool, expected int) sample {
	s := sample{listed: make([]connection, 0, expected), progress: make(map[connection]progress, expected)}
	for e := range table {
		c := connection{e.Client, e.Virtual, e.Server}
		if e.Protocol == "TCP" && e.Local && !e.IsTemplate() && !directors[e.Client.Addr()] {
			s.progress[c] = progressOf(e.State)
		} else if _, isListed := s.progress[c]; !isListed {
			s.progress[c] = 0
		}

		s.listed = append(s.listed, c)
		if len(s.listed) == sampleSize {
			break
		}
	}
	return s
}

// coveredBy returns the entries in the part of the table that an earlier sample has read too. As entries expire, a sample of a large
// table reaches further, and the old connections that it finds there would look new.
func (s sample) coveredBy(previous sample) []connection {
	if len(previous.listed) < sampleSize {
		return s.listed
	}

	for i, c := range slices.Backward(s.listed) {
		if _, isShared := previous.progress[c]; isShared {
			return s.listed[:i+1]
		}
	}
	return nil
}

func progressOf(state string) progress {
	switch state {
	case "SYN_RECV", "SYN_SENT", "SYNACK":
		return halfOpen
	case "CLOSE", "NONE":
		return reset
	}
	return established
}

// observation has some clients of one real server since the last sample.
type observation struct {
	// stuck have stayed half open. served have completed a handshake. refused were reset, perhaps before one.
	stuck, served, refused []netip.Addr
}

// observations are those of one virtual server, by the server in the connections.
type observations map[netip.AddrPort]*observation

// since compares two samples. An old connection proves nothing, because its entry outlasts a failure by up to 15 minutes.
func (s sample) since(previous sample, services map[string]spec.VirtualServer) map[string]observations {
	all := map[string]observations{}
	if previous.progress == nil || len(s.listed) == 0 {
		return all
	}

	serviceAt := indexOf(services)
	for _, c := range s.coveredBy(previous) {
		before, now := previous.progress[c], s.progress[c]
		isStuck := now == halfOpen && before == halfOpen
		isNew := (now == reset || now == established) && (before == 0 || before == halfOpen)
		if !isStuck && !isNew {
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
		all[name][c.server].add(c.client.Addr(), now)
	}
	return all
}

func (o *observation) add(client netip.Addr, p progress) {
	switch p {
	case halfOpen:
		o.stuck = append(o.stuck, client)
	case reset:
		o.refused = append(o.refused, client)
	case established:
		o.served = append(o.served, client)
	}
}

// of merges the observations of a real server. One without a port has connections to any.
func (all observations) of(server netip.AddrPort) (merged observation) {
	if o := all[server]; o != nil {
		return *o
	}

	for at, o := range all {
		if server.Port() == 0 && at.Addr() == server.Addr() {
			merged = observation{append(merged.stuck, o.stuck...), append(merged.served, o.served...), append(merged.refused, o.refused...)}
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
