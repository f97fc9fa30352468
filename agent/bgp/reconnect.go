package bgp

import (
	"fmt"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// demoteReconnecting makes an address a last resort from the loss of its last session until its health checks have caught up.
// They may have lost the same link, and they fail and recover later than BGP does. The route must be prepended before a
// session is back, because the speaker sends it right away. It is never withdrawn: when a router restarts, all directors
// reconnect together.
//
// It returns when a demotion has to be reevaluated, or 0. The caller holds passing.
func (a *Announcer) demoteReconnecting(desired spec.Desired, verdicts map[string]verdict) (again time.Duration) {
	sessions := a.Speaker.Peers()
	before := a.reconnected
	a.reconnected = map[string]time.Time{}

	for name, v := range desired.AnycastAddresses {
		if v.AdvertiseBy != spec.AdvertiseByBGP {
			continue
		}

		since, wasDemoted := before[knownAs(before, desired, spec.KindAnycastAddress, name)]
		connected, lost := connectivity(v, sessions)
		switch {
		case lost:
			since = time.Time{}
		case !wasDemoted:
			continue
		case connected && since.IsZero():
			since = time.Now()
		}

		demoted := verdict{state: spec.AnycastLastResort, reason: "it has no BGP session", demotion: disconnected}
		if !since.IsZero() {
			reason, left := a.catchingUp(desired, v, time.Since(since))
			if reason == "" {
				continue
			}

			demoted.reason = "its BGP session is back, but " + reason
			demoted.demotion = reconnected
			demoted.waits = true
			again = sooner(again, left)
		}

		// An address that is unfit keeps its own verdict, which is at least as strict.
		a.reconnected[name] = since
		if verdicts[name].state == spec.AnycastAdvertised {
			verdicts[name] = demoted
		}
	}
	return again
}

// demotion is why demoteReconnecting has made a last resort of an address that is otherwise fit.
type demotion int

const (
	notDemoted demotion = iota
	// disconnected lasts from the loss of the last session until one is established.
	disconnected
	// reconnected lasts until the health checks have caught up, or the sessions are lost again.
	reconnected
)

// connectivity reports whether an address has an established session, or else has lost one. A session that the agent
// is starting or restarting is neither.
func connectivity(v spec.AnycastAddress, sessions map[string]Session) (connected, lost bool) {
	for _, peer := range v.Peers {
		session, exists := sessions[peer]
		if session.Established {
			return true, false
		}
		if exists && !session.Begins {
			lost = true
		}
	}
	return false, lost
}

// catchingUp returns what the health checks of an address have yet to show, some time after it reconnected, and for how
// long that matters. A server that stays down beyond its recovery time is not down because of the link.
func (a *Announcer) catchingUp(desired spec.Desired, v spec.AnycastAddress, elapsed time.Duration) (reason string, left time.Duration) {
	services, _ := requiredServices(desired, v)
	for _, name := range append(servicesAt(desired, v), services...) {
		inFlight, recovery := checkTimes(desired, name)
		problem, limit := "the health checks of virtual server %s may still time out", inFlight
		if !a.Recovered(name) {
			problem, limit = "virtual server %s has not recovered yet", inFlight+recovery
		}

		if remaining := min(limit, longestWait) - elapsed; remaining > left {
			reason = fmt.Sprintf(problem, name)
			left = remaining
		}
	}
	return reason, left
}

// checkTimes returns how long a running health check of a virtual server can take, and how long its slowest server then
// needs to become healthy.
func checkTimes(desired spec.Desired, name string) (inFlight, recovery time.Duration) {
	service := desired.VirtualServers[name]
	for _, server := range desired.RealServers[name] {
		if c := service.Resolve(server).HealthCheck; c != nil {
			inFlight = max(inFlight, c.Timeout.Std())
			recovery = max(recovery, c.RecoveryTime())
		}
	}
	return inFlight, recovery
}
