package unanswered

import (
	"maps"
	"net/netip"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/sets"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	// alarmRounds is how many failed probes in a row make a finding. One may be a restart, or lost packets.
	alarmRounds = 2
	// maxProbed is how many real servers of a service are probed in a round. If so many fail, they stand for all.
	maxProbed = 64
	// maxClients is how many clients of a service are remembered.
	maxClients = 16
)

// service is the evidence about one virtual server. It lasts while this director has its VIP, and forwards it in the same way.
//
// A real server is suspect if a client is stuck on it, and none has been served since the last sample. A probe then decides. A
// failure lasts as long as its evidence: while the probe fails if that proves something, and otherwise while clients are stuck.
type service struct {
	spec    spec.VirtualServer
	servers map[netip.AddrPort]*server
	// stuck and served are recent clients, the newest first. A client leaves stuck when it is served.
	stuck, served []netip.Addr
}

func newService(v spec.VirtualServer) *service {
	return &service{spec: v, servers: map[netip.AddrPort]*server{}}
}

func (s *service) forwardsAs(v spec.VirtualServer) bool {
	hasSameEndpoint := v.Address == s.spec.Address && v.Port == s.spec.Port
	return hasSameEndpoint && v.ForwardingMethod == s.spec.ForwardingMethod && v.SourceAddress() == s.spec.SourceAddress()
}

func (s *service) needsReview(seen observations) bool { return len(seen) > 0 || s.hasFailures() }

func (s *service) hasFailures() bool {
	for _, one := range s.servers {
		if one.failures > 0 {
			return true
		}
	}
	return false
}

// observe takes in the clients of a round, and returns the real servers to probe.
func (s *service) observe(seen observations, inService map[netip.AddrPort]spec.RealServer, rewritesClients bool) []netip.AddrPort {
	s.track(inService, rewritesClients)

	var suspects, uncalibrated, idle []netip.AddrPort
	var stuck, served []netip.Addr
	var servesSome bool
	for _, address := range slices.SortedFunc(maps.Keys(s.servers), netip.AddrPort.Compare) {
		one, o := s.servers[address], seen.of(address)
		one.observe(o, s.isBlind(one))
		served = append(append(served, o.unproven...), one.served...)

		switch {
		case len(one.served) > 0:
			one.failures, servesSome = 0, true
			if !one.isCalibrated() {
				uncalibrated = append(uncalibrated, address)
			}
		case len(one.stuck) > 0 || one.wasReset || one.failures > 0:
			stuck = append(stuck, one.stuck...)
			suspects = append(suspects, address)
		default:
			idle = append(idle, address)
		}
	}

	if servesSome {
		for _, address := range suspects {
			s.servers[address].excuse(seen.of(address))
		}
	}

	s.served = remember(s.served, served)
	s.stuck = remember(sets.Difference(s.stuck, served), stuck)

	// With persistence or few clients, the other servers get none, and yet they decide whether the whole service fails.
	if len(suspects) > 0 && !servesSome {
		suspects = append(suspects, idle...)
	}

	all := append(suspects, uncalibrated...)
	return all[:min(len(all), maxProbed)]
}

// track forgets the real servers that get no connections. Their health checks explain what their clients suffer.
func (s *service) track(inService map[netip.AddrPort]spec.RealServer, rewritesClients bool) {
	maps.DeleteFunc(s.servers, func(address netip.AddrPort, one *server) bool {
		v, remains := inService[address]
		return !remains || v.Method(&s.spec) != one.method
	})

	for address, v := range inService {
		one := s.servers[address]
		if one == nil {
			one = &server{method: v.Method(&s.spec)}
			s.servers[address] = one
		}
		one.isChecked = s.spec.Resolve(v).HealthCheck != nil

		// A probe of a nat server comes from a client's address, which its firewall admits like the client.
		if s.probesAsClient(one) {
			one.sight = sighted
			if rewritesClients {
				one.sight = blind
			}
		}
	}
}

func (s *service) probesAsClient(one *server) bool {
	return one.method == spec.NAT && s.spec.SourceNAT == nil
}

// isBlind judges a server that has served no client yet by the others, which probably have the same firewall.
func (s *service) isBlind(one *server) bool {
	if one.isCalibrated() {
		return one.sight == blind
	}
	return s.some(func(other *server) bool { return other.sight == blind })
}

// probeSources returns the clients from which to probe nat servers. After one that is stuck come those that were served and are
// not stuck. They prevent an alarm if the server has banned a client, or if only the forged sources of a SYN flood are stuck.
func (s *service) probeSources() []netip.Addr {
	first := min(len(s.stuck), 1)
	return slices.Concat(s.stuck[:first], sets.Difference(s.served, s.stuck), s.stuck[first:])
}

// record takes in the problems that a probe of some real servers has found.
func (s *service) record(probed []netip.AddrPort, problems map[netip.AddrPort]spec.Warning) {
	for _, address := range probed {
		one := s.servers[address]
		problem, fails := problems[address]

		switch {
		case len(one.served) > 0 && fails:
			one.sight = blind
		case len(one.served) > 0:
			one.sight = sighted
		case !fails || !s.hasEvidence(one, problem):
			one.failures = 0
		case one.sight != doubtful || s.some(func(one *server) bool { return one.hasNewAttempts }):
			// One scanner must not decide about a server whose probe may be blind, so new clients have to keep failing.
			one.failures++
			one.problem = problem
		}
	}
}

// hasEvidence reports whether a failed probe counts against a server in this round.
func (s *service) hasEvidence(one *server, problem spec.Warning) bool {
	// A closed port is also refused from the director's own address.
	if s.probesAsClient(one) && problem.Reason == spec.ReasonServerRefuses {
		return true
	}

	// The firewall that drops the probe may drop unknown clients on purpose.
	if s.isBlind(one) {
		return slices.ContainsFunc(one.stuck, func(client netip.Addr) bool { return slices.Contains(s.served, client) })
	}

	// A probe from the only known client repeats what that client shows, and the server may have banned it.
	repeatsOneClient := s.probesAsClient(one) && problem.Reason == spec.ReasonNoReturnRoute && len(s.probeSources()) == 1
	if repeatsOneClient || one.sight == doubtful {
		return s.some(func(one *server) bool { return len(one.stuck) > 0 })
	}
	return true
}

func (s *service) some(matches func(*server) bool) bool {
	for _, one := range s.servers {
		if matches(one) {
			return true
		}
	}
	return false
}

func (s *service) finding() (f Finding) {
	for address, one := range s.servers {
		if one.failures < alarmRounds {
			continue
		}
		if f.Servers == nil {
			f.Servers = map[netip.AddrPort]spec.Warning{}
		}
		f.Servers[address] = one.problem
	}

	f.All = len(f.Servers) > 0 && len(f.Servers) >= min(len(s.servers), maxProbed)
	return f
}

// remember adds clients to a list, at its front.
func remember(known, clients []netip.Addr) []netip.Addr {
	for _, client := range clients {
		if !slices.Contains(known, client) {
			known = slices.Insert(known[:min(len(known), maxClients-1)], 0, client)
		}
	}
	return known
}
