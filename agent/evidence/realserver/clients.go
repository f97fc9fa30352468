package realserver

import (
	"net/netip"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// serverClients is what the connection table shows about a real server that is in service.
type serverClients struct {
	server    *server
	method    spec.ForwardingMethod
	isChecked bool
	// trust is that of the SYN which tests a suspect. It is the server's own if a derived probe sends the same SYN.
	trust *trust
	// outdated has the half-open connections that are older than the last served client, or than the server's time in service.
	// It is nil until the first observation.
	outdated map[connection]bool
	// hasSecondChance means that a client of another server has outdated them since this one last served.
	hasSecondChance bool

	// stuck and served are the clients of the current round. hasNewAttempts means that more are half open than before, and
	// wasReset that the port may be closed.
	stuck, served            []netip.Addr
	hasNewAttempts, wasReset bool
	// failures counts the failed probes in a row, and problem is the result of the last one.
	failures int
	problem  spec.Warning
}

func (one *serverClients) isTested() bool { return *one.trust == passes || *one.trust == filtered }

// observe decides which clients of a round are stuck, and which are served.
func (one *serverClients) observe(o observation, isFiltered bool) {
	one.served, one.stuck = o.served, nil
	one.hasNewAttempts = len(o.halfOpen) > len(o.stuck)

	// With dr, the director sees only the client's packets, and a client resets a connection only after a response. With nat, the
	// port may be closed, which a health check would have found.
	mayBeClosed := one.method == spec.NAT && !one.isChecked
	one.wasReset = mayBeClosed && len(o.refused)+len(o.unproven) > 0
	if one.method != spec.NAT {
		one.served = slices.Concat(one.served, o.refused)
	}

	switch {
	case isFiltered:
		// No probe can verify such a client, and an alarm needs evidence.
		one.served = slices.Concat(one.served, o.unproven)
	case one.wasReset:
		one.stuck = slices.Concat(o.refused, o.unproven)
	}

	if len(o.unproven) > 0 && *one.trust == untested {
		*one.trust = unverified
	}

	if hasResponded := len(one.served)+len(o.refused) > 0; hasResponded || one.outdated == nil {
		one.outdated, one.hasSecondChance = setOf(o.halfOpen), false
	}

	// An outdated entry proves nothing. It is still a reason to probe: wlc sends no further client to a server that has one.
	for _, c := range o.stuck {
		if !isFiltered || !one.outdated[c] {
			one.stuck = append(one.stuck, c.client.Addr())
		}
	}
}

// giveSecondChance outdates the half-open connections when another server has served a client, since all may have recovered from one failure.
// Connections that get stuck after that are this server's own failure.
func (one *serverClients) giveSecondChance(o observation) {
	if !one.hasSecondChance {
		one.outdated, one.hasSecondChance = setOf(o.halfOpen), true
	}
}

func setOf(connections []connection) map[connection]bool {
	set := make(map[connection]bool, len(connections))
	for _, c := range connections {
		set[c] = true
	}
	return set
}
