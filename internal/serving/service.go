package serving

import (
	"cmp"
	"fmt"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// CanServe reports whether a director has the service programmed, with a healthy server that has weight. Fail-open,
// backup servers and the sorry server do not count. A service that follows an inactive VRRP instance is judged by the
// table that it would get. A nil snapshot is an unreachable director.
func CanServe(s *spec.Snapshot, name string) spec.Answer {
	if s == nil {
		return unreachable()
	}
	service, ok := s.VirtualServers[name]
	if !ok {
		return no(NotConfigured, "the virtual server does not exist")
	}

	p := poolOf(service)
	for _, d := range s.Drift {
		affectsTable := d.Kind == spec.KindVirtualServer || d.Kind == spec.KindRealServer
		if affectsTable && d.Name == name {
			p.drifted = true
		}
	}

	return p.judge(service.Spec, service.Status)
}

// MayForward reports whether a director may pass some clients of a service to a server. Unlike in CanServe, any server counts.
func MayForward(s *spec.Snapshot, name string) bool {
	can := CanServe(s, name)
	hasFallback := can.Reason == FailOpen || can.Reason == BackupServers || can.Reason == SorryServer
	if hasFallback {
		return s.VirtualServers[name].Status.NotForwarded == ""
	}
	return can.Verdict != spec.VerdictNo
}

// Service is CanServe for a caller that has the status of one service instead of a snapshot.
func Service(v spec.VirtualServer, status spec.VirtualServerStatus) spec.Answer {
	var p pool
	for address, server := range status.RealServers {
		// A status does not show configured weights, so every server counts as weighted.
		p.add(address, server.RealServerState, true)
	}
	return p.judge(v, status.VirtualServerState)
}

func unreachable() spec.Answer { return unknown(Unreachable, "the agent is unreachable") }

// pool counts the real servers of a service.
type pool struct {
	total int
	// serving servers are healthy and have weight in the IPVS table.
	serving int

	// A server with a configured weight and no drain is in at most one of these. An unchecked one awaits its first result.
	// The others are unhealthy: the check is paused, selects another database role, or fails.
	unchecked, paused, standby, failing int
	// absent counts the unchecked servers that are out of service until their first result.
	absent int

	// sample is the failing server that sorts first, and failure the reason of its check.
	sample, failure string
	// drifted means that the IPVS table is known to differ from what the agent wrote.
	drifted bool
}

func poolOf(service spec.VirtualServerSnapshot) (p pool) {
	for address, server := range service.RealServers {
		absent := p.absent
		p.add(address, server.Status, server.Spec.Weight > 0)

		// A server that was just discovered is equally new on the other directors, so it does not count against this one.
		if service.Status.Discovery.IsSettling(address) {
			p.absent = absent
		}
	}

	return p
}

func (p *pool) add(address string, s spec.RealServerState, weighted bool) {
	p.total++
	if s.Healthy && s.Weight > 0 {
		p.serving++
	}

	switch {
	case s.Drain != nil || !weighted:
		// The server is out of service on request, so its health does not matter.
	case s.Phase() == spec.CheckPending:
		p.unchecked++
		if !s.Healthy {
			p.absent++
		}
	case s.Healthy:
	case s.Phase() == spec.CheckPaused:
		p.paused++
	case s.Standby:
		p.standby++
	default:
		p.failing++
		if p.sample == "" || address < p.sample {
			p.sample, p.failure = address, cmp.Or(s.Reason, "unhealthy")
		}
	}
}

// judge returns whether the pool can serve its service.
func (p *pool) judge(v spec.VirtualServer, state spec.VirtualServerState) spec.Answer {
	// The weights of the listed servers do not show the table of a service that is on standby or staged.
	weightsHidden := state.Standby != "" || !state.StagedUntil.IsZero()
	hasHiddenWeight := weightsHidden && state.LiveWeight > 0
	hasServer := p.serving > 0 || hasHiddenWeight

	fallback, replaced := fallbackOf(v, state)
	serves := hasServer && !replaced

	switch {
	case serves && state.NotForwarded != "":
		return no(NotForwarded, state.NotForwarded)
	case serves && state.NoRoute != "":
		return no(NoRoute, state.NoRoute)
	case serves && state.State == spec.ServiceDown:
		return spec.Answer{Verdict: spec.VerdictYes, Reason: BelowQuorum, Detail: p.shortage(v, state)}
	case serves:
		return yes()
	}

	// No healthy primary server takes the connections. A result that may still arrive comes before a definite failure.
	switch {
	case state.State == spec.ServiceDegraded:
		return no(NotProgrammed, state.Reason)
	case p.unchecked > 0, state.State == "":
		// A service has no state until the agent has applied it.
		return unknown(ChecksPending, "the first health checks have not finished")
	case p.paused > 0:
		return unknown(ChecksPaused, "health checks run only on the active director")
	case replaced:
		fallback.Detail += ": " + p.shortage(v, state)
		return fallback
	case state.LiveWeight > 0 && p.drifted:
		return no(NotProgrammed, "the healthy real servers are missing from the IPVS table")
	case state.LiveWeight > 0:
		return unknown(ChecksPending, "the healthy real servers are not in the IPVS table yet")
	case p.failing+p.standby > 0:
		return no(ChecksFail, p.shortage(v, state))
	case p.total > 0:
		return no(NoWeight, p.shortage(v, state))
	}
	return no(NoServers, p.shortage(v, state))
}

// fallbackOf returns what takes connections instead of the healthy primary servers, if anything does.
func fallbackOf(v spec.VirtualServer, state spec.VirtualServerState) (_ spec.Answer, replaced bool) {
	// A service on standby is judged by the table that it would get.
	wouldUseSorryServer := state.Standby != "" && v.SorryServer != nil && state.State == spec.ServiceDown

	switch {
	case state.SorryServer, wouldUseSorryServer:
		return no(SorryServer, "the sorry server takes all connections"), true
	case state.FailingOpen:
		return no(FailOpen, "the service fails open"), true
	case state.BackupsActive:
		return no(BackupServers, "the backup servers take connections"), true
	}
	return spec.Answer{}, false
}

// shortage explains why a service has too few servers.
func (p *pool) shortage(v spec.VirtualServer, state spec.VirtualServerState) string {
	switch {
	case p.failing == 1:
		return fmt.Sprintf("real server %s fails its health check: %s", p.sample, p.failure)
	case p.failing > 1:
		return fmt.Sprintf("%d of %d real servers fail their health checks, such as %s: %s", p.failing, p.total, p.sample, p.failure)
	case p.standby > 0 && state.LiveWeight == 0:
		return "no real server has the role that the health check selects"
	case p.total == 0:
		return "there are no real servers"
	case state.LiveWeight == 0:
		return "every real server is drained or has weight 0"
	}

	quorum := v.Quorum.Weight + v.Quorum.Hysteresis
	return fmt.Sprintf("the healthy real servers have weight %d, and the quorum needs %d", state.LiveWeight, quorum)
}
