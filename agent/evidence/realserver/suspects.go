package realserver

import (
	"maps"
	"net/netip"
	"slices"
	"time"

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

// recentClients is what the connection table shows about a virtual server.
//
// A real server is suspect if a client is stuck on it, and none has been served since the last sample. A probe then decides. A
// failure lasts as long as its evidence: while the probe fails if that proves something, and otherwise while clients are stuck.
type recentClients struct {
	*service
	inService map[netip.AddrPort]*serverClients
	// stuck and served are recent clients, the newest first. A client leaves stuck when it is served.
	stuck, served []netip.Addr
}

func (s *recentClients) needsReview(seen observations) bool { return len(seen) > 0 || s.hasFailures() }

func (s *recentClients) hasFailures() bool {
	for _, one := range s.inService {
		if one.failures > 0 {
			return true
		}
	}
	return false
}

// observe takes in the clients of a round, and returns the real servers to probe.
func (s *recentClients) observe(seen observations, inService map[netip.AddrPort]spec.RealServer, rewritesClients bool) []netip.AddrPort {
	s.track(inService, rewritesClients)

	var suspects, toTest, idle []netip.AddrPort
	var stuck, served []netip.Addr
	var servesSome bool
	for _, address := range slices.SortedFunc(maps.Keys(s.inService), netip.AddrPort.Compare) {
		one, o := s.inService[address], seen.of(address)
		one.observe(o, s.isFiltered(one))
		served = append(append(served, o.unproven...), one.served...)

		switch {
		case len(one.served) > 0:
			one.failures, one.server.history.served, servesSome = 0, time.Now(), true
			if !one.isTested() {
				toTest = append(toTest, address)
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
			s.inService[address].giveSecondChance(seen.of(address))
		}
	}

	s.served = remember(s.served, served)
	s.stuck = remember(sets.Difference(s.stuck, served), stuck)

	// With persistence or few clients, the other servers get none, and yet they decide whether the whole service fails.
	if len(suspects) > 0 && !servesSome {
		suspects = append(suspects, idle...)
	}

	all := append(suspects, toTest...)
	return all[:min(len(all), maxProbed)]
}

// track forgets the real servers that get no connections. Their health checks explain what their clients suffer.
func (s *recentClients) track(inService map[netip.AddrPort]spec.RealServer, rewritesClients bool) {
	maps.DeleteFunc(s.inService, func(address netip.AddrPort, one *serverClients) bool {
		v, remains := inService[address]
		return !remains || v.Method(&s.spec) != one.method || s.servers[address] != one.server
	})

	for address, v := range inService {
		known := s.servers[address]
		if known == nil {
			continue // it has just been added
		}

		one := s.inService[address]
		if one == nil {
			one = &serverClients{server: known, method: v.Method(&s.spec), trust: new(trust)}
			if known.target.probes.VIP.Port != 0 {
				one.trust = &known.trust[onVIP]
			}
			s.inService[address] = one
		}
		one.isChecked = s.spec.Resolve(v).HealthCheck != nil

		// A probe of a nat server comes from a client's address, which its firewall admits like the client.
		if s.probesAsClient(one) {
			*one.trust = passes
			if rewritesClients {
				*one.trust = filtered
			}
		}
	}
}

func (s *recentClients) probesAsClient(one *serverClients) bool {
	return one.method == spec.NAT && s.spec.SourceNAT == nil
}

// isFiltered judges a server that has served no client yet by the others, which probably have the same firewall.
func (s *recentClients) isFiltered(one *serverClients) bool {
	if one.isTested() {
		return *one.trust == filtered
	}
	return s.some(func(other *serverClients) bool { return *other.trust == filtered })
}

// probeSources returns the clients from which to probe nat servers. After one that is stuck come those that were served and are
// not stuck. They prevent an alarm if the server has banned a client, or if only the forged sources of a SYN flood are stuck.
func (s *recentClients) probeSources() []netip.Addr {
	first := min(len(s.stuck), 1)
	return slices.Concat(s.stuck[:first], sets.Difference(s.served, s.stuck), s.stuck[first:])
}

// record takes in the problems that a probe of some real servers has found.
func (s *recentClients) record(probed []netip.AddrPort, problems map[netip.AddrPort]spec.Warning) {
	for _, address := range probed {
		one := s.inService[address]
		problem, fails := problems[address]

		switch {
		case len(one.served) > 0 && one.isTested():
			// A round has passed meanwhile.
		case len(one.served) > 0 && fails:
			*one.trust = filtered
		case len(one.served) > 0:
			*one.trust = passes
		case !fails || !s.hasEvidence(one, problem):
			one.failures = 0
		case *one.trust != unverified || s.some(func(one *serverClients) bool { return one.hasNewAttempts }):
			// One scanner must not decide about a server whose probe may be filtered, so new clients have to keep failing.
			one.failures++
			one.problem = problem
		}
	}
}

// hasEvidence reports whether a failed probe counts against a server in this round.
func (s *recentClients) hasEvidence(one *serverClients, problem spec.Warning) bool {
	// A closed port is also refused from the director's own address.
	if s.probesAsClient(one) && problem.Reason == spec.ReasonServerRefuses {
		return true
	}

	// The firewall that drops the probe may drop unknown clients on purpose.
	if s.isFiltered(one) {
		return slices.ContainsFunc(one.stuck, func(client netip.Addr) bool { return slices.Contains(s.served, client) })
	}

	// A probe from the only known client repeats what that client shows, and the server may have banned it.
	repeatsOneClient := s.probesAsClient(one) && problem.Reason == spec.ReasonNoReturnRoute && len(s.probeSources()) == 1
	if repeatsOneClient || *one.trust == unverified {
		return s.some(func(one *serverClients) bool { return len(one.stuck) > 0 })
	}
	return true
}

func (s *recentClients) some(matches func(*serverClients) bool) bool {
	for _, one := range s.inService {
		if matches(one) {
			return true
		}
	}
	return false
}

func (s *recentClients) finding() (f Finding) {
	for address, one := range s.inService {
		if one.failures < alarmRounds {
			continue
		}
		if f.Servers == nil {
			f.Servers = map[netip.AddrPort]spec.Warning{}
		}
		f.Servers[address] = one.problem
	}

	f.All = len(f.Servers) > 0 && len(f.Servers) >= min(len(s.inService), maxProbed)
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
