package balance

import (
	"maps"
	"net/netip"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving/recommended"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// This file has the two rules by which a recommended virtual server overrides the health checks of its servers.

// Verdict is what the clients of a real server and its derived probes show. The zero value means that nothing is known against it.
type Verdict struct {
	// Out is why it should count as unhealthy, and Paused why it should only get no new connections.
	Out, Paused string
	Fault       spec.ServerFault
	// Gone means that its clients should be reset.
	Gone bool
}

// derivedEvidence has the functions of Config that only those rules use.
type derivedEvidence struct {
	refuted  func(spec.ServerKey) bool
	verdicts func(service string) map[netip.AddrPort]Verdict
}

// serverResult returns a server's previous state, the result of its own check, and its weight unless it is drained.
type serverResult func(netip.AddrPort) (was serverState, checked spec.Health, weight int)

// vetoes returns the servers that their derived probes take out. Nobody has asked for those probes, so they take out none unless
// the others keep the service up: a failure on all servers says more about the director or a firewall.
func (e derivedEvidence) vetoes(
	name string, v *spec.VirtualServer, servers map[netip.AddrPort]spec.RealServer, resultOf serverResult,
) map[netip.AddrPort]Verdict {
	if !v.Recommended {
		return nil
	}

	failing := maps.Clone(e.verdicts(name))
	maps.DeleteFunc(failing, func(_ netip.AddrPort, v Verdict) bool { return v.Out == "" })
	if len(failing) == 0 {
		return nil
	}

	remaining := 0
	for address := range servers {
		if was, checked, weight := resultOf(address); failing[address].Out == "" && was.after(checked).health == spec.Healthy {
			remaining += weight
		}
	}

	if remaining < v.Quorum.Needed(false) {
		return nil
	}
	return failing
}

// spare returns a server's next state with what the narrow fail-open needs. pool and was are from the previous pass.
//
// Only the servers that passed last are spared. One that has been out for longer may be a replica, or disabled on purpose.
func (e derivedEvidence) spare(
	v *spec.VirtualServer, key spec.ServerKey, server spec.RealServer, pool poolState, was, next serverState, now time.Time,
) serverState {
	next.spared = false
	if next.health != spec.Unhealthy || next.idle || next.newcomer || next.veto != "" || !recommended.MayFailOpen(v, server) {
		next.served = time.Time{}
		return next
	}

	// Checks do not run in step, so a failure of all servers is noticed one by one.
	check := v.Resolve(server).HealthCheck
	together := check.FailureTime() + check.Interval.Std()

	switch {
	case was.health == spec.Healthy && !was.idle, pool.forces(server, was):
		next.served = now
	case pool.passing == spec.Healthy && now.Sub(next.served) > together:
		next.served = time.Time{}
	}

	next.spared = !next.served.IsZero() && !e.refuted(key)
	return next
}

// drainsByVeto reports whether a server that fails its derived probe is treated like a drained one, even by a scheduler that removes
// failed servers. It may be stopping gracefully, and without the probe its connections would finish.
func (s serverState) drainsByVeto(v *spec.VirtualServer, server spec.RealServer) bool {
	return s.veto != "" && v.Resolve(server).OnFailure == "" && !v.KeepsClientsOn(server) && v.CanDrain()
}
