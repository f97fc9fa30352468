// Package checkresult warns of the checks that fail right after an apply has written them. A trial rejects only a write that
// stops a working service, so it accepts a typo in a new check, or in one server's address among several.
package checkresult

import (
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// outcome is what a director knows of a check. Among several directors, the greatest one decides.
type outcome int

const (
	// unchecked means that this director does not run the check.
	unchecked outcome = iota
	// staged means that a real server is stored, but waits for another write of the apply.
	staged
	failed
	// unresponsive means that the check gets no connection, so it is about to fail.
	unresponsive
	pending
	// passed includes a database that works in another role.
	passed
)

func (o outcome) needsWarning() bool { return o == failed || o == unresponsive || o == pending }

type result struct {
	outcome outcome
	// reason is the check's own error.
	reason string
}

// Results has one director's results, by check script or real server.
type Results map[spec.Subject]result

// OfScript returns the result of a check script. One that is for real servers has none by itself.
func OfScript(name string, o *spec.Object[spec.CheckScript, spec.CheckScriptStatus]) Results {
	if o.Status.Idle || o.Spec.NeedsServer() {
		return nil
	}
	return Results{spec.KindCheckScript.Named(name): lastRound(o.Status.Check)}
}

// OfServer returns the result of a real server.
func OfServer(key string, o *spec.Object[spec.RealServer, spec.RealServerStatus]) Results {
	return Results{spec.KindRealServer.Named(key): serverResult(o.Status)}
}

// OfGroup returns the results of a group's servers.
func OfGroup(service string, o *spec.Object[spec.RealServerGroup, spec.RealServerGroupStatus]) Results {
	return ofServers(service, o.Status.RealServers)
}

// OfService returns the results of a virtual server's real servers, which inherit its health check.
func OfService(service string, o *spec.Object[spec.VirtualServer, spec.VirtualServerStatus]) Results {
	return ofServers(service, o.Status.RealServers)
}

func ofServers(service string, servers map[string]spec.RealServerStatus) Results {
	all := Results{}
	for address, status := range servers {
		all[spec.KindRealServer.Named(service+"/"+address)] = serverResult(status)
	}
	return all
}

func serverResult(s spec.RealServerStatus) result {
	switch {
	case s.Drain != nil, s.Phase() == spec.CheckPaused:
		return result{outcome: unchecked}
	case s.Check != nil:
		return lastRound(*s.Check)
	case s.Healthy:
		return result{outcome: unchecked}
	}

	// A server without a check is healthy, so this one does not run yet.
	return result{outcome: staged}
}

func lastRound(f spec.CheckFacts) result {
	switch {
	case f.Unresponsive:
		return result{outcome: unresponsive}
	case f.At.IsZero(), f.Outdated:
		return result{outcome: pending}
	case f.Passed, f.Standby:
		return result{outcome: passed}
	}
	return result{outcome: failed, reason: f.Reason}
}

// byDirector has the results of all directors that got a write.
type byDirector map[string]Results

// outcomes returns the deciding outcome of each check.
func (b byDirector) outcomes() map[spec.Subject]outcome {
	all := map[spec.Subject]outcome{}
	for _, results := range b {
		for check, r := range results {
			all[check] = max(all[check], r.outcome)
		}
	}
	return all
}

func (b byDirector) has(wanted outcome) bool {
	for _, o := range b.outcomes() {
		if o == wanted {
			return true
		}
	}
	return false
}

func serviceOf(server spec.Subject) string {
	service, _, _ := strings.Cut(server.Name, "/")
	return service
}
