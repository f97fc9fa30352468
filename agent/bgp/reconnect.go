package bgp

import (
	"fmt"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// holdReconnecting makes an address a last resort from the loss of its last session until its health checks have caught up.
// They may have lost the same link, and they fail and recover later than BGP does. The route must be prepended before a
// session is back, because the speaker sends it right away. It is never withdrawn: when a router restarts, all directors
// reconnect together.
//
// It returns when a hold has to be reevaluated, or 0. The caller holds passing.
func (a *Announcer) holdReconnecting(desired spec.Desired, verdicts map[string]verdict) (again time.Duration) {
	sessions, before := a.Speaker.Peers(), a.reconnected
	a.reconnected = map[string]time.Time{}
	for name, v := range desired.AnycastAddresses {
		since, held := before[knownAs(before, desired, spec.KindAnycastAddress, name)]
		connected, lost := connectivity(v, sessions)
		if v.AdvertiseBy != spec.AdvertiseByBGP || !held && !lost {
			continue
		}
		if lost {
			since = time.Time{}
		} else if connected && since.IsZero() {
			since = time.Now()
		}
		hold := verdict{state: spec.AnycastLastResort, reason: "it has no BGP session", hold: disconnected}
		if !since.IsZero() {
			reason, left := a.catchingUp(desired, v, time.Since(since))
			if reason == "" {
				continue
			}
			hold.reason, hold.hold, hold.waits = "its BGP session is back, but "+reason, reconnected, true
			if again == 0 || left < again {
				again = left
			}
		}
		a.reconnected[name] = since
		if verdicts[name].state == spec.AnycastAdvertised {
			verdicts[name] = hold
		}
	}
	return again
}

// holdPhase is why holdReconnecting has demoted an address that is otherwise fit.
type holdPhase int

const (
	notHeld holdPhase = iota
	disconnected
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
		lost = lost || exists && !session.Begins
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
		if a.Recovered != nil && !a.Recovered(name) {
			problem, limit = "virtual server %s has not recovered yet", inFlight+recovery
		}
		if remaining := min(limit, longestWait) - elapsed; remaining > left {
			reason, left = fmt.Sprintf(problem, name), remaining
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
			inFlight, recovery = max(inFlight, c.Timeout.Std()), max(recovery, c.RecoveryTime())
		}
	}
	return inFlight, recovery
}
