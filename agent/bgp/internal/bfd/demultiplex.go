package bfd

import (
	"math/rand/v2"

	wire "github.com/osrg/gobgp/v4/pkg/packet/bfd"
)

// The agent's discriminators start with a fixed byte, so that a new process can distinguish its predecessor's session
// from a routing daemon's.
const agentMark, randomBits = 0x4c, 24

func newDiscriminator() uint32 { return agentMark<<randomBits | rand.Uint32N(1<<randomBits) }

// recipient is the program that a router's packet is intended for.
type recipient int

const (
	// discard is an untrusted packet, or one of a session with another local address.
	discard recipient = iota
	agent
	// daemon is a routing daemon on this host. A router has only one session for each pair of addresses, so the agent's
	// packets could reset the daemon's session.
	daemon
)

// recipientOf classifies a packet from a router that is up to this many hops away.
func (m *machine) recipientOf(d datagram, hops int, host func() hostFacts) recipient {
	// Only a single-hop router must send with TTL 255 (RFC 5881 §5). For multihop, BIRD uses the system's default.
	near := d.ttl > hopLimit-max(1, hops)
	switch {
	case !near && hops <= 1:
		return discard
	case d.YourDiscriminator == m.own:
		return agent
	case !near && d.YourDiscriminator == 0 && m.state == wire.StateUp:
		return discard // any host could have forged it, and the detection time covers a real failure
	}

	facts := host()
	resumes := m.resumable && d.YourDiscriminator>>randomBits == agentMark
	namesOtherSession := d.YourDiscriminator != 0 && !resumes
	switch {
	case facts.source.IsValid() && d.to != facts.source:
		return discard
	case facts.hasDaemon && namesOtherSession:
		return daemon
	}
	return agent
}
