package unanswered

import (
	"net/netip"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// sight is what a probe of a real server can show.
type sight int

const (
	// untested means that no client has been served yet. A failed probe counts.
	untested sight = iota
	// doubtful means that only unproven clients have been served, so the probe may be blind.
	doubtful
	// sighted means that the probe passes when clients are served.
	sighted
	// blind means that it fails even then, as behind a firewall that admits only clients.
	blind
)

// server is the evidence about a real server that is in service.
type server struct {
	method    spec.ForwardingMethod
	isChecked bool
	sight     sight
	// outdated has the half-open connections that are older than the last served client, or than the server's time in service.
	// It is nil until the first observation.
	outdated map[connection]bool

	// stuck and served are the clients of the current round.
	stuck, served []netip.Addr
	// failures counts the failed probes in a row, and problem is the result of the last one.
	failures int
	problem  spec.Warning
}

func (one *server) isCalibrated() bool { return one.sight == sighted || one.sight == blind }

// observe decides which clients of a round are stuck, and which are served.
func (one *server) observe(o observation, isBlind bool) {
	one.served, one.stuck = o.served, nil

	switch {
	case isBlind:
		// No probe can verify an ambiguous entry, and an alarm needs evidence.
		one.served = slices.Concat(o.served, o.refused, o.unproven)
	case one.method != spec.NAT:
		// The director sees only the client's packets, and a client resets a connection only after a response.
		one.served = slices.Concat(o.served, o.refused)
	case !one.isChecked:
		// The server's port may be closed, which a health check would have found. With sloppy_tcp, such a reset is unproven.
		one.stuck = slices.Concat(o.refused, o.unproven)
	}

	if len(o.unproven) > 0 && one.sight == untested {
		one.sight = doubtful
	}

	if len(one.served) > 0 || one.outdated == nil {
		one.outdated = setOf(o.halfOpen)
	}

	// An outdated entry proves nothing. It is still a reason to probe: wlc sends no further client to a server that has one.
	for _, c := range o.stuck {
		if !isBlind || !one.outdated[c] {
			one.stuck = append(one.stuck, c.client.Addr())
		}
	}
}

func setOf(connections []connection) map[connection]bool {
	set := make(map[connection]bool, len(connections))
	for _, c := range connections {
		set[c] = true
	}
	return set
}
