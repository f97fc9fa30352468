package unanswered

import (
	"maps"
	"net/netip"
	"slices"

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
// A real server is suspect if a client is stuck on it, and none has been served since the last sample. A probe then decides. Only a
// probe that passes or a client that is served ends a failure, so a finding outlasts the clients that have given up.
type service struct {
	spec    spec.VirtualServer
	servers map[netip.AddrPort]*server
	// stuck and served are recent clients, the newest first.
	stuck, served []netip.Addr
}

// server is the evidence about a real server that is in service.
type server struct {
	method    spec.ForwardingMethod
	isChecked bool
	// failures counts the failed probes in a row, and problem is the result of the last one.
	failures int
	problem  spec.Warning
	// calibrated means that it is known whether a probe fails although clients are served. blind means that it does, as behind a
	// firewall that admits only clients.
	calibrated, blind bool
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
func (s *service) observe(seen observations, inService map[netip.AddrPort]spec.RealServer, rewritesClients func() bool) []netip.AddrPort {
	s.track(inService, rewritesClients)

	var suspects, uncalibrated, idle []netip.AddrPort
	var servesSome bool
	for _, address := range slices.SortedFunc(maps.Keys(s.servers), netip.AddrPort.Compare) {
		one := s.servers[address]
		o := one.interpret(seen.of(address))

		switch {
		case len(o.served) > 0:
			one.failures, servesSome = 0, true
			s.served = remember(s.served, o.served)
			if !one.calibrated {
				uncalibrated = append(uncalibrated, address)
			}
		case len(o.stuck) > 0 || one.failures > 0:
			s.stuck = remember(s.stuck, o.stuck)
			suspects = append(suspects, address)
		default:
			idle = append(idle, address)
		}
	}

	// With persistence or few clients, the other servers get none, and yet they decide whether the whole service fails.
	if len(suspects) > 0 && !servesSome {
		suspects = append(suspects, idle...)
	}

	all := append(suspects, uncalibrated...)
	return all[:min(len(all), maxProbed)]
}

// track forgets the real servers that get no connections. Their health checks explain what their clients suffer.
func (s *service) track(inService map[netip.AddrPort]spec.RealServer, rewritesClients func() bool) {
	maps.DeleteFunc(s.servers, func(address netip.AddrPort, one *server) bool {
		v, remains := inService[address]
		return !remains || v.Method(&s.spec) != one.method
	})

	for address, v := range inService {
		one := s.servers[address]
		if one == nil {
			one = &server{method: v.Method(&s.spec)}
			s.servers[address] = one

			// A probe of a nat server comes from a client's address, which its firewall admits like the client.
			if one.method == spec.NAT && s.spec.SourceNAT == nil {
				one.calibrated, one.blind = true, rewritesClients()
			}
		}
		one.isChecked = s.spec.Resolve(v).HealthCheck != nil
	}
}

// interpret decides what the connections that were reset show.
func (one *server) interpret(o observation) observation {
	switch {
	case one.method != spec.NAT:
		// The director sees only the client's packets, and a client resets a connection only after a response.
		o.served = slices.Concat(o.served, o.refused)
	case !one.isChecked:
		// The server's port may be closed, which a health check would have found.
		o.stuck = slices.Concat(o.stuck, o.refused)
	}
	return o
}

// isBlind judges a server that has served no client yet by the others, which probably have the same firewall.
func (s *service) isBlind(one *server) bool {
	if one.calibrated {
		return one.blind
	}
	for _, other := range s.servers {
		if other.blind {
			return true
		}
	}
	return false
}

// probeSources returns the clients from which to probe nat servers. One that was served prevents an alarm if only the forged
// sources of a SYN flood are stuck.
func (s *service) probeSources() []netip.Addr {
	return slices.Concat(s.stuck[:min(len(s.stuck), 1)], s.served[:min(len(s.served), 1)], s.stuck[min(len(s.stuck), 1):])
}

// record takes in the problems that a probe of some real servers has found.
func (s *service) record(probed []netip.AddrPort, problems map[netip.AddrPort]spec.Warning, seen observations) {
	wasServed := func(client netip.Addr) bool { return slices.Contains(s.served, client) }

	for _, address := range probed {
		one := s.servers[address]
		o := one.interpret(seen.of(address))
		problem, fails := problems[address]

		switch {
		case len(o.served) > 0:
			one.calibrated, one.blind = true, fails
		case !fails:
			one.failures = 0
		case s.isBlind(one) && !slices.ContainsFunc(o.stuck, wasServed):
			// The firewall that drops the probe may drop these clients on purpose.
		default:
			one.failures++
			one.problem = problem
		}
	}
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
