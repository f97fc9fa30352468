package balance

import (
	"fmt"
	"net/netip"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// pauseEventGap is the least time between two events about a server's pauses, so that one that flaps cannot displace other events.
const pauseEventGap = time.Minute

// pause has the pauses of a server. A paused server has weight 0, but stays healthy, so it costs neither the quorum nor a VIP.
type pause struct {
	isOn bool
	// reason is that of the last one.
	reason string
	count  uint64
}

func (p pause) currentReason() string {
	if !p.isOn {
		return ""
	}
	return p.reason
}

// markVerdicts records which servers are paused or gone. Without expiresConnections, a removal would reset no client.
func (s states) markVerdicts(desired spec.Desired, verdictsOf func(string) map[netip.AddrPort]Verdict, expiresConnections func() bool) {
	for name, v := range desired.VirtualServers {
		pool, states, servers, verdicts := s.services[name], s.servers[name], desired.RealServers[name], verdictsOf(name)
		takesConnections := func(address netip.AddrPort) bool {
			state := states[address]
			return state.health == spec.Healthy && !state.idle && !state.full && !pool.excludes(&v, servers[address])
		}

		// If most of the weight fails at once, that is an overload or the director's own fault, and the rest could not take the load.
		var total, failing int
		for address, server := range servers {
			if len(verdicts) > 0 && takesConnections(address) {
				total += server.Weight
				if verdicts[address].Paused != "" {
					failing += server.Weight
				}
			}
		}
		canSpare := 2*failing <= total

		for address, server := range servers {
			state, verdict := states[address], verdicts[address]
			pauses := verdict.Paused != "" && canSpare && takesConnections(address)
			if pauses && !state.pause.isOn {
				state.pause.count++
			}
			if state.pause.isOn = pauses; pauses {
				state.pause.reason = verdict.Paused
			}

			state.gone = verdict.Gone && state.health == spec.Unhealthy && !pool.forces(server, state) && expiresConnections()
			states[address] = state
		}
	}
}

// announcedPauses is the last event about a server's pauses.
type announcedPauses struct {
	count uint64
	at    time.Time
}

// announcePauses returns an event for each server with pauses that no event has reported, unless the last one is too recent.
func (b *Balancer) announcePauses(desired spec.Desired, seen observation) (events []spec.Event) {
	for key := range desired.RealServers.All() {
		now := seen.states.server(key).pause
		last, _ := b.announced.pauses.Get(key)
		if now.count <= last.count || time.Since(last.at) < pauseEventGap {
			continue
		}

		reason := now.reason
		if n := now.count - last.count; n > 1 || !now.isOn {
			reason = fmt.Sprintf("%s since the last event, the latest because: %s", spec.Count(n, "time"), now.reason)
		}

		b.announced.pauses.Put(key, announcedPauses{count: now.count, at: time.Now()})
		events = append(events, spec.Event{
			Type: spec.EventServerPaused, Kind: spec.KindRealServer, Name: key.VirtualServer, Server: key.Address.String(), Reason: reason,
		})
	}
	return events
}
