package bgp

import (
	"maps"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// verdict is what this director should do with an anycast address.
type verdict struct {
	state  spec.AnycastState
	reason string
	// waits means that the reason is temporary, and no problem yet.
	waits    bool
	demotion demotion
}

// conditions are the facts of one pass that apply to all addresses.
type conditions struct {
	// failure is why the host does not accept packets for the addresses, or nil.
	failure error
	// unprepared is why connections that move here would not survive yet, or "".
	unprepared string
	scripts    map[string]spec.CheckScriptStatus
}

// judge returns a verdict for each address, and the delay until the next evaluation. The caller holds passing.
func (a *Announcer) judge(desired spec.Desired, failure error) (verdicts map[string]verdict, again time.Duration) {
	c := conditions{failure: failure}
	if len(desired.AnycastAddresses) > 0 {
		c.unprepared, again = a.Prepared()
	}
	c.scripts = a.Scripts.Scripts()

	a.forgetExpiredRecoveries()
	verdicts = map[string]verdict{}
	waits := c.unprepared != ""
	for name := range desired.AnycastAddresses {
		verdicts[name] = a.judgeAddress(desired, name, c)
		waits = waits || verdicts[name].waits
	}

	// Readiness and lost sessions affect only addresses that would otherwise be advertised.
	joining := a.admit(desired, verdicts)
	again = sooner(again, a.demoteReconnecting(desired, verdicts))

	again = sooner(again, a.settle(desired.BGPPeers, waits || joining))
	return verdicts, sooner(again, a.untilNextExpiry())
}

// judgeAddress returns the verdict on one address. The first rule that matches decides.
func (a *Announcer) judgeAddress(desired spec.Desired, name string, c conditions) verdict {
	v := desired.AnycastAddresses[name]
	unfit, awaitsChecks := a.unfit(desired, name, c.scripts)
	fit := unfit == ""
	prepared := c.unprepared == ""
	canServe := fit && prepared && c.failure == nil

	was := a.verdicts[knownAs(a.verdicts, desired, spec.KindAnycastAddress, name)].state
	if !was.Serves() {
		was = spec.AnycastWithdrawn
	}
	recovers := was == spec.AnycastLastResort && fit
	mayGainTraffic := was == spec.AnycastWithdrawn || recovers

	switch {
	case a.leaving:
		return verdict{state: spec.AnycastWithdrawn, reason: "the agent is stopping"}

	// A failover must not leave the address without any director.
	case a.away[name] && a.standsIn[name] && canServe:
		return verdict{state: spec.AnycastLastResort, reason: "it was left to other directors, but none is known to advertise it"}
	case a.away[name]:
		return verdict{state: spec.AnycastWithdrawn, reason: "it is left to other directors until lvs-agent failover --undo " + name}

	// A host that does not accept the packets is of no use even as a last resort.
	case c.failure != nil:
		return verdict{state: spec.AnycastWithdrawn, reason: c.failure.Error()}

	// Waiting delays a first announcement. It never withdraws a route, because all directors would do so together.
	case !prepared && mayGainTraffic:
		return verdict{state: was, reason: c.unprepared, waits: true}
	case awaitsChecks:
		return verdict{state: was, reason: unfit, waits: true}

	case fit:
		return a.advertise(desired, v)

	// Without any virtual server, a last resort would have nothing to serve.
	case v.FailureAction() == spec.Prepend && hasServices(desired, v):
		return verdict{state: spec.AnycastLastResort, reason: unfit}
	default:
		return verdict{state: spec.AnycastWithdrawn, reason: unfit}
	}
}

// settle allows the sessions to start once no address waits or StartupHold has passed, and routers have noticed that the
// previous process is gone. It returns the remaining wait, or 0.
func (a *Announcer) settle(peers map[string]spec.BGPPeer, addressWaits bool) (left time.Duration) {
	if a.settled {
		return 0
	}

	if left := time.Until(a.deadline); addressWaits && left > 0 {
		return left
	}
	if left := a.bfdDetectionDelay(peers); left > 0 {
		return left
	}

	a.settled = true
	return 0
}

// untilNextExpiry returns the time until a retention or the wait for a recovery ends, or 0 if there is none.
func (a *Announcer) untilNextExpiry() (again time.Duration) {
	for _, until := range slices.AppendSeq(a.retained.deadlines(), maps.Values(a.returning)) {
		if !until.IsZero() {
			// A deadline that has expired during this pass still needs another one.
			again = sooner(again, max(time.Until(until), time.Millisecond))
		}
	}
	return again
}

// sooner returns the shorter of two delays, where 0 means never.
func sooner(a, b time.Duration) time.Duration {
	switch {
	case a == 0:
		return b
	case b == 0:
		return a
	}
	return min(a, b)
}

// bfdDetectionDelay returns how long routers may take to detect through BFD that the previous process was killed. At that point
// they close any newer session, and drop the routes that graceful restart would have kept.
func (a *Announcer) bfdDetectionDelay(peers map[string]spec.BGPPeer) (longest time.Duration) {
	const margin = time.Second
	for _, v := range peers {
		if b := v.BFD; b != nil && v.GracefulRestart > 0 {
			interval := max(b.Interval, spec.DefaultBFD().Interval) // the router may want fewer packets
			longest = max(longest, time.Duration(b.Multiplier)*interval.Std()+margin)
		}
	}
	return longest - time.Since(a.began)
}

// longestWait is how long an address may wait before that counts as a problem.
const longestWait = time.Minute

// knownAs returns the name under which the last pass knew an object, which may have been renamed since.
func knownAs[V any](states map[string]V, desired spec.Desired, kind spec.Kind, name string) string {
	if _, known := states[name]; known {
		return name
	}
	return desired.RenamedFrom(kind, name)
}
