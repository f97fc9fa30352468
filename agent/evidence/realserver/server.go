package realserver

import (
	"cmp"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	// fall is how many rounds in a row must fail, as in a default health check.
	fall = 3
	// filteredRounds is in how many failed rounds a server must serve new clients to show that its firewall drops the probe. In one,
	// they may have connected just before it died.
	filteredRounds = 2
	// retryAfter is how long a server stays out for a probe that may never show its recovery.
	retryAfter = 5 * time.Minute
)

// trust is what the failure of a probe can show about a server. Many servers admit only clients.
type trust uint8

const (
	untested trust = iota
	// unverified means that some clients look served, but may be stray packets.
	unverified
	// passes means that the probe has passed.
	passes
	// filtered means that it fails although clients are served.
	filtered
)

// server is the evidence about a real server. Its states and their transitions are:
//
//	in service → paused      After a hint, a SYN on the clients' path is refused, or neither it nor a ping gets a response.
//	in service → stalled     Connections pile up, while the other servers finish theirs.
//	paused     → in service  The SYN passes, or a firewall may drop or reject it or ban the director, or the check has removed the server.
//	stalled    → in service  The pile is gone or has had responses, the other servers have caught up, or a minute has passed.
//	any        → out         A probe fails in three rounds, and the health check, if any, does not see that failure.
//	out        → in service  That probe passes, or may be filtered and has failed for retryAfter.
//	out        → gone        Its host has ignored ARP for 25 s. So may that of a server that fails its health check.
//	gone       → out         Its clients have been reset.
//
// A paused or stalled server only gets no new connections. One that is out is unhealthy.
type server struct {
	service *service
	target  target
	trust   [kinds]trust

	// paused and out have the reasons for these states, or "". stall and goneUntil are zero in other states.
	paused    string
	stall     stall
	out       outage
	goneUntil time.Time

	// failingSince is when a trusted probe began to fail, or zero. failures counts the rounds since then, and served those in which the
	// server has served a new client anyway.
	failingSince     time.Time
	failures, served int

	// weight is its last one in the table other than 0.
	weight    uint32
	history   history
	pile      pile
	hints     hints
	datagrams datagrams
}

// outage is why a server is out.
type outage struct {
	reason string
	fault  spec.ServerFault
	by     kind
	since  time.Time
	// retry is when it may return without a pass, because only clients can show that the probe is filtered.
	retry time.Time
}

// history has when a server last showed something.
type history struct {
	// probed is when it last got any probe, knocked when it got a SYN, and responded when it accepted or refused one.
	probed, knocked, responded time.Time
	// served is when it completed a client's handshake.
	served time.Time
	// pingPassed is the result of the last ping.
	pingPassed bool
	// roundTrip is how long the last passing SYN or ping took.
	roundTrip time.Duration
}

func (s *server) key() spec.ServerKey {
	return spec.ServerKey{VirtualServer: s.service.name, Address: s.target.address}
}

func (s *server) isOut() bool { return s.out.reason != "" }

// isSuspect reports whether the server may be about to be taken out.
func (s *server) isSuspect() bool { return !s.isOut() && !s.failingSince.IsZero() }

// isConfirmed reports whether the server has ever shown that it works.
func (s *server) isConfirmed() bool {
	if !s.history.served.IsZero() {
		return true
	}
	if k, _, isTCP := s.target.handshake(); isTCP {
		return s.trust[k] == passes
	}
	return s.trust[byDatagram] == passes && slices.Contains([]trust{s.trust[onVIP], s.trust[onOwnAddress], s.trust[byPing]}, passes)
}

// witnesses is what the clients and the health check of a server show in a round.
type witnesses struct {
	// served means that a new client has completed a handshake, and stuck that the server has a finding.
	served, stuck bool
	check         spec.CheckFacts
}

// record takes in a round.
func (s *server) record(r round, others witnesses) {
	s.noteResponses(r)
	s.noteDatagram(r)

	k, fails := s.failure(r)
	counts := fails && (s.trust[k] == passes || others.stuck)

	switch {
	case s.isOut():
		s.reviewReturn(r)
	case !counts:
		s.recover()
	case others.served:
		if s.served++; s.served >= filteredRounds {
			s.trust[k] = filtered
			s.recover()
		}
	default:
		s.suspect()
		if s.failures++; s.failures >= fall && !s.isForCheck(r, others.check) {
			s.takeOut(k, r.reasons[k], r.fault(k))
		}
	}
}

// noteResponses takes in the SYNs and pings of a round or an examination.
func (s *server) noteResponses(r round) {
	for _, k := range []kind{onVIP, onOwnAddress, byPing, byQuery} {
		// A response from the wrong address shows that the query is not filtered.
		if r.outcomes[k] == passed || r.outcomes[k] == fromWrongSource {
			s.trust[k] = passes
		}
	}

	now := time.Now()
	s.history.probed = now
	if r.roundTrip > 0 {
		s.history.roundTrip = r.roundTrip
	}
	if r.outcomes[byPing] != skipped {
		s.history.pingPassed = r.outcomes[byPing] == passed
	}
	if r.knocked() {
		s.history.knocked = now
	}
	if r.responded(onVIP) || r.responded(onOwnAddress) && !s.target.sparesOwnAddress() {
		s.history.responded = now
	}

	// A server that replies to pings or ARP is there. If it drops the SYN, it is overloaded or has a new firewall, and its clients show which.
	k, _, _ := s.target.handshake()
	isThere := r.outcomes[byPing] == passed || r.ignoresDirector
	if r.outcomes[k] == passed || r.outcomes[k] == silent && isThere {
		s.paused = ""
	}

	// Each failed ping would otherwise cause another SYN.
	if r.fails(byPing) && (r.outcomes[onVIP] == passed || r.outcomes[k] == passed) {
		s.trust[byPing] = filtered
	}
}

// failure returns the probe that speaks against the server in a round. One that has passed before comes first.
func (s *server) failure(r round) (_ kind, found bool) {
	var failed []kind
	for _, k := range s.judges(r) {
		if r.fails(k) {
			failed = append(failed, k)
		}
	}

	if len(failed) == 0 {
		return 0, false
	}
	return failed[max(0, slices.IndexFunc(failed, func(k kind) bool { return s.trust[k] == passes }))], true
}

// judges returns the probes whose failure counts in a round.
func (s *server) judges(r round) []kind {
	t := &s.target
	pingProvesVIP := t.udpPort != 0 && r.outcomes[byPing] == passed

	switch {
	case t.query != nil:
		return []kind{byQuery}
	case pingProvesVIP:
		return []kind{byDatagram}
	case t.probes.Unchecked:
		return []kind{onVIP, onOwnAddress, byDatagram}
	case t.hasVIP():
		return []kind{onVIP}
	}
	return []kind{onOwnAddress}
}

// isForCheck reports whether a failure is one that the server's health check may see too, and then judges at its own pace.
func (s *server) isForCheck(r round, check spec.CheckFacts) bool {
	acceptsOwnSYN := r.outcomes[onOwnAddress] == passed && !s.target.sparesOwnAddress()
	failsOnlyOnVIP := acceptsOwnSYN || r.fault(onVIP) == spec.FaultLacksVIP
	checkBegan := check.At.Add(-check.Latency.Std())
	hasPassedSince := check.Passed && checkBegan.After(s.failingSince)

	return !s.target.probes.Unchecked && !failsOnlyOnVIP && !hasPassedSince
}

func (s *server) suspect() {
	if s.failingSince.IsZero() {
		s.failingSince = time.Now()
	}
}

// recover ends a pause, and forgets the failures so far.
func (s *server) recover() {
	s.paused, s.hints.lapsed, s.failingSince, s.failures, s.served = "", "", time.Time{}, 0, 0
}

func (s *server) takeOut(by kind, reason string, fault spec.ServerFault) {
	s.out = outage{reason: reason, fault: fault, by: by, since: time.Now(), retry: time.Now().Add(retryAfter)}
}

// reviewReturn ends an outage once its probe passes. The clients' own path also outranks the server's address.
func (s *server) reviewReturn(r round) {
	by := s.out.by
	provesVIP := r.outcomes[onVIP] == passed || s.target.udpPort != 0 && r.outcomes[byPing] == passed
	isOver := r.outcomes[by] == passed || provesVIP && by != byDatagram && by != byQuery

	// ARP takes longer to fail than a round waits, so only some rounds show that a server is switched off.
	if slices.Contains(r.outcomes[:], unreachable) {
		s.out.retry = time.Now().Add(retryAfter)
	}

	ignoresAll := r.outcomes[onOwnAddress] == silent || r.ignoresDirector
	ignoresOnlyProbe := r.outcomes[by] == silent && r.outcomes[byPing] == passed
	mayBeFiltered := s.trust[by] != passes || ignoresAll || ignoresOnlyProbe
	isRetried := mayBeFiltered && time.Now().After(s.out.retry)
	if !isOver && !isRetried {
		s.out.fault = cmp.Or(r.fault(by), s.out.fault) // the ledger lacks it
		return
	}

	s.out = outage{}
	s.recover()
	if isOver {
		return
	}

	// The next rounds show whether it serves its clients. No handshake can vouch for a UDP server, but one that was switched off would
	// have been reported as unreachable.
	if _, _, isTCP := s.target.handshake(); isTCP {
		s.suspect()
	} else {
		s.trust[onVIP], s.trust[onOwnAddress], s.trust[byQuery] = untested, untested, untested
	}
}
