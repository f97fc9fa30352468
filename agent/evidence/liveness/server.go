package liveness

import (
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/check/probe"
)

const (
	// fall is how many rounds in a row must fail, as in a default health check.
	fall = 3
	// blindRounds is in how many failed rounds a server must serve new clients to show that the probe is blind. In one, they may have
	// connected just before it died.
	blindRounds = 2
	// retryAfter is how long a server stays out for a probe that may never show its recovery.
	retryAfter = 5 * time.Minute
	// quietRounds is how many silent rounds in a row prove the datagram, and quietRoundsAfterRefusal if it has only been refused so
	// far. Silence is weak evidence: a server that listens only on the VIP is silent too while it is off the network.
	quietRounds             = 3
	quietRoundsAfterRefusal = 30
)

// kind is a probe of a server.
type kind uint8

const (
	onVIP kind = iota
	onOwnAddress
	byDatagram
	// pingOnVIP replaces onVIP beside a health check. More SYNs could exceed the server's rate limit, and make that check fail.
	pingOnVIP
	kinds
)

// outcome is the result of one probe.
type outcome uint8

const (
	// skipped means that it was not needed, or that the director could not send it.
	skipped outcome = iota
	passed
	refused
	silent
	// unreachable means that the server does not even reply to ARP.
	unreachable
)

// round has the results of a server's probes, by kind.
type round struct {
	outcomes [kinds]outcome
	reasons  [kinds]string
	// mayBeFiltered means that all SYNs or pings went unanswered, as behind a new firewall. onlyPinged means that there was no SYN.
	mayBeFiltered, onlyPinged bool
}

func (r round) fails(k kind) bool { return r.outcomes[k] != skipped && r.outcomes[k] != passed }

// server is the evidence about a real server.
type server struct {
	// proven has the probes that have passed on the server. Any other may be dropped by a firewall that admits only clients.
	proven [kinds]bool
	// failures counts the failed rounds in a row, and served those of them in which it has served a new client anyway.
	failures, served int

	// out is why the server is taken out, or "". by is the probe that has failed.
	out string
	by  kind
	// retry is when it may return without a pass, because only clients can show that the probe is blind.
	retry time.Time

	// quiet counts the datagrams in a row that a live server has not refused, and hasRefused is set once it has refused one.
	quiet      int
	hasRefused bool

	lateErrors probe.LateErrors
}

// failure returns the probe that speaks against the server in a round. One that is proven comes first.
func (s *server) failure(r round, isUnchecked bool) (_ kind, found bool) {
	if !isUnchecked {
		// What fails on both addresses alike is for the server's own check to judge, at its own pace.
		k, own := pingOnVIP, r.outcomes[onOwnAddress]
		if r.outcomes[k] == skipped {
			k = onVIP
		}
		return k, r.fails(k) && (own == passed || own == refused && r.outcomes[k] == silent)
	}

	var first kind
	for k := range kinds {
		if r.fails(k) && s.proven[k] {
			return k, true
		}
		if r.fails(k) && !found {
			first, found = k, true
		}
	}
	return first, found
}

// witnesses is what the clients of a server show in a round.
type witnesses struct {
	// served means that a new one has completed a handshake, and stuck that package unanswered reports the server.
	served, stuck bool
}

// record takes in a round.
func (s *server) record(r round, isUnchecked bool, clients witnesses, now time.Time) {
	if r == (round{}) {
		return
	}

	s.noteProof(r)

	k, fails := s.failure(r, isUnchecked)
	switch {
	case s.out != "":
		s.reviewReturn(r, now)
	case !fails || !s.proven[k] && !clients.stuck:
		s.failures, s.served = 0, 0
	case clients.served:
		if s.served++; s.served >= blindRounds {
			s.proven[k], s.failures, s.served = false, 0, 0
		}
	default:
		if s.failures++; s.failures >= fall {
			s.takeOut(k, r.reasons[k], now)
		}
	}
}

func (s *server) noteProof(r round) {
	for _, k := range []kind{onVIP, onOwnAddress, pingOnVIP} {
		s.proven[k] = s.proven[k] || r.outcomes[k] == passed
	}

	pingFails := r.fails(onOwnAddress) && (s.proven[onOwnAddress] || s.proven[onVIP])
	s.hasRefused = s.hasRefused || r.outcomes[byDatagram] == refused
	if s.quiet++; r.outcomes[byDatagram] != passed || pingFails {
		s.quiet = 0
	}

	needed := quietRounds
	if s.hasRefused {
		needed = quietRoundsAfterRefusal
	}
	s.proven[byDatagram] = s.proven[byDatagram] || s.quiet >= needed
}

func (s *server) takeOut(by kind, reason string, now time.Time) {
	s.out, s.by, s.retry = reason, by, now.Add(retryAfter)
}

// reviewReturn ends the failure once its probe passes. The clients' own path also outranks the server's address.
func (s *server) reviewReturn(r round, now time.Time) {
	passes := r.outcomes[s.by] == passed || s.by == onOwnAddress && r.outcomes[onVIP] == passed
	mayBeBlind := !s.proven[s.by] || r.mayBeFiltered

	// ARP takes longer to fail than a round waits, so only some rounds show that a server is switched off.
	if slices.Contains(r.outcomes[:], unreachable) {
		s.retry = now.Add(retryAfter)
	}

	if !passes && (!mayBeBlind || !now.After(s.retry)) {
		return
	}
	s.out, s.failures, s.served = "", 0, 0

	// No handshake can vouch for a UDP server. One that was switched off would have been reported as unreachable by now.
	if !passes && r.onlyPinged {
		s.proven[onVIP], s.proven[onOwnAddress] = false, false
	}
}

// onlyPings reports whether a server gets no SYN. One with a health check gets them only because of stuck clients.
func (s *server) onlyPings(isUnchecked, isStuck bool) bool {
	if s.out != "" {
		return s.by == pingOnVIP
	}
	return !isUnchecked && !isStuck
}

// isSuspect reports whether the clients of a server have to be watched.
func (s *server) isSuspect() bool { return s.out == "" && s.failures+s.served > 0 }
