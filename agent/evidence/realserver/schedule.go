package realserver

import (
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/check/probe"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	// idleInterval is how long a server may go without a client's handshake before it is probed.
	idleInterval = 10 * time.Second
	// afterBan is the time between SYNs that a firewall may be dropping for their number. Each of them would renew the ban.
	afterBan = banWindow + 5*time.Second
)

// plan is what a server gets in a round. It has a copy of all that the probes need, because they run without the lock.
type plan struct {
	server *server
	target target
	// knocks means a SYN, and confirmsPing one that follows only a failed ping.
	pings, knocks, confirmsPing bool

	// These are for UDP. respondsSlowly means that its health check takes too long for the silence of a query to count.
	lateErrors                    *probe.LateErrors
	portOnVIP                     outcome
	confirmsOnVIP, respondsSlowly bool
}

// plan returns the probes that are due, if any. check is the zero value without a health check.
func (s *server) plan(check spec.CheckFacts, isStuck bool) (_ *plan, isDue bool) {
	p, t := &plan{}, &s.target

	switch {
	case isStuck:
		p.pings, p.knocks = true, true
	case s.isOut() || s.isSuspect():
		p.pings, p.knocks = true, s.maySendSYN() && hasElapsed(s.failureInterval(), s.history.knocked)
		if !p.knocks && t.udpPort == 0 {
			return nil, false
		}
	case s.needsTrial(check):
		p.pings, p.knocks = true, true
	case t.probes.OnDemand || !s.isWatched():
		return nil, false
	default:
		p.knocks = s.needsSYN()
		p.pings = !p.knocks || s.trust[byPing] != passes
		p.confirmsPing = s.trust[byPing] == passes && s.maySendSYN()
	}

	p.server, p.target = s, *t
	p.lateErrors, p.portOnVIP, p.confirmsOnVIP = &s.datagrams.lateErrors, s.datagrams.onVIP, s.datagrams.needsVIP()
	p.respondsSlowly = check.Latency.Std() > min(t.checkTimeout, maxQueryTimeout)/2
	return p, true
}

// maySendSYN is false while another SYN could get the director banned, and so make the server's health check fail.
func (s *server) maySendSYN() bool {
	return !s.target.hasSlowCheck() || s.target.udpPort != 0 || hasElapsed(banWindow, s.history.responded)
}

// failureInterval grows while a server that replies to pings ignores the SYN, until a ban of the director can expire.
func (s *server) failureInterval() time.Duration {
	if mayBan := s.isOut() && s.history.pingPassed && s.wasIgnored(); mayBan {
		return min(time.Since(s.out.since)/2, afterBan)
	}
	return 0
}

// wasIgnored reports whether the last SYN got no response on any address.
func (s *server) wasIgnored() bool { return s.history.responded.Before(s.history.knocked) }

// needsTrial reports whether to find out if the SYN can pass. A server with a health check gets no other while all is well.
func (s *server) needsTrial(check spec.CheckFacts) bool {
	t, h := &s.target, &s.history
	if !t.probes.Unchecked && !check.Passed {
		return false
	}
	if h.knocked.IsZero() {
		return true
	}

	k := onOwnAddress
	if t.hasVIP() {
		k = onVIP
	}
	return s.trust[k] != passes && s.maySendSYN() && (s.hints.hasAppeared || hasElapsed(retryAfter, h.knocked))
}

// isWatched reports whether a periodic probe is due. A service that cannot pause takes three rounds to remove a server, so its
// clients cannot also wait for idleInterval.
func (s *server) isWatched() bool {
	needsEveryRound := !s.target.mayPause && s.service.traffic.hasClients()
	isIdle := hasElapsed(idleInterval, s.history.probed) && hasElapsed(idleInterval, s.history.served)
	return needsEveryRound || isIdle || s.isLearning()
}

// needsSYN reports whether a periodic probe has to be more than a ping.
func (s *server) needsSYN() bool {
	t, h := &s.target, &s.history
	_, _, isTCP := t.handshake()

	interval := idleInterval
	if s.wasIgnored() {
		interval = afterBan
	}

	pingSuffices := !t.probes.Unchecked || !isTCP && s.trust[byPing] == passes
	return !pingSuffices && hasElapsed(interval, h.knocked) && hasElapsed(idleInterval, h.served)
}
