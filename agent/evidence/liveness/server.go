package liveness

import (
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/check/probe"
)

const (
	// fall is how many rounds in a row must fail, as in a default health check.
	fall = 3
	// blindRounds is in how many failed rounds a server must serve new clients to show that the probe is blind. In one, they may have
	// connected just before it died.
	blindRounds = 2
	// unprovenTime is how long a server stays out for a probe that has never passed on it, and may never show its recovery.
	unprovenTime = 5 * time.Minute
)

// kind is a probe of a server.
type kind uint8

const (
	onVIP kind = iota
	onOwnAddress
	byDatagram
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
)

// round has the results of a server's probes, by kind.
type round struct {
	outcomes [kinds]outcome
	reasons  [kinds]string
}

func (r round) fails(k kind) bool { return r.outcomes[k] == refused || r.outcomes[k] == silent }

// server is the evidence about a real server.
type server struct {
	// proven has the probes that have passed on the server. Any other may be dropped by a firewall that admits only clients.
	proven [kinds]bool
	// failures counts the failed rounds in a row, and served those of them in which it has served a new client anyway.
	failures, served int

	// out is why the server is taken out, or "". by is the probe that has failed.
	out string
	by  kind
	// until is when it returns without a pass, or zero.
	until time.Time

	lateErrors probe.LateErrors
}

// failure returns the probe that speaks against the server in a round. One that is proven comes first.
func (s *server) failure(r round, isUnchecked bool) (_ kind, found bool) {
	if !isUnchecked {
		// What fails on both addresses alike is for the server's own check to judge, at its own pace.
		own := r.outcomes[onOwnAddress]
		return onVIP, r.fails(onVIP) && (own == passed || own == refused && r.outcomes[onVIP] == silent)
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

	for k := range kinds {
		s.proven[k] = s.proven[k] || r.outcomes[k] == passed
	}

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

func (s *server) takeOut(by kind, reason string, now time.Time) {
	s.out, s.by, s.until = reason, by, time.Time{}
	if !s.proven[by] {
		s.until = now.Add(unprovenTime)
	}
}

// reviewReturn ends the failure once its probe passes. The clients' own path also outranks the server's address.
func (s *server) reviewReturn(r round, now time.Time) {
	passes := r.outcomes[s.by] == passed || s.by == onOwnAddress && r.outcomes[onVIP] == passed
	if hasExpired := !s.until.IsZero() && now.After(s.until); passes || hasExpired {
		s.out, s.failures, s.served = "", 0, 0
	}
}

// isSuspect reports whether the clients of a server have to be watched.
func (s *server) isSuspect() bool { return s.out == "" && s.failures+s.served > 0 }
