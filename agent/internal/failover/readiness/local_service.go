package readiness

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// This file ranks directors by their own programs, for instances with yield_on = ["service"].

const (
	// weightsFirst is how long a failing holder leaves the move to its tracker's weight. That takes at most 50 ms, and a
	// resignation would replace it with the whole Skew_Time.
	weightsFirst = 100 * time.Millisecond
	// failingPoll is how often a holder whose service fails looks for a successor. No event reports another director's recovery.
	failingPoll = 500 * time.Millisecond
)

// serviceFailure is how badly the trackers that prove a director's service fail. A greater value is worse.
type serviceFailure int

const (
	noFailure serviceFailure = iota
	// serviceImpaired means timeouts or errors. An overloaded service causes those, and still serves some clients.
	serviceImpaired
	// serviceDown means that the service is known to have no clients.
	serviceDown
)

// yieldsOnService reports whether the instance, or another one in its sync group, has the setting.
func (m member) yieldsOnService() bool {
	return slices.ContainsFunc(serving.SyncGroup(m.director, m.Spec), func(v spec.VRRPInstance) bool { return v.YieldsOnService() })
}

func (m member) provingTrackers() (scripts, others []string) {
	script := func(name string) spec.CheckScript { return m.director.CheckScripts[name].Spec }
	return spec.ProvingTrackers(serving.SyncGroup(m.director, m.Spec), script)
}

func (m member) serviceFailure() serviceFailure {
	reason := m.Status.LocalService.Reason
	if reason != spec.ReasonTrackerFails && reason != spec.ReasonStandby {
		return noFailure
	}

	if slices.ContainsFunc(m.failingScripts(), showsStop) {
		return serviceDown
	}
	return serviceImpaired
}

type checkScript = spec.Object[spec.CheckScript, spec.CheckScriptState]

// failingScripts returns the check scripts that prove the service and fail.
func (m member) failingScripts() (failing []checkScript) {
	names, _ := m.provingTrackers()
	for _, name := range names {
		if script := m.director.CheckScripts[name]; script.Status.Known() && !script.Status.Passing {
			failing = append(failing, script)
		}
	}
	return failing
}

// showsStop reports whether a script's failure is one that no overload explains. Only its reason shows a refused connection,
// which may also come from a program's output.
func showsStop(script checkScript) bool {
	exited := script.Spec.Unit != "" || script.Spec.Process != ""
	refused := strings.Contains(strings.ToLower(script.Status.Reason), "connection refused")

	return exited || refused || script.Status.Standby
}

// mayFailOnlyByPool reports whether a tracked virtual server may be all that fails.
func (m member) mayFailOnlyByPool() bool {
	tracksPool := func(v spec.VRRPInstance) bool { return len(v.TrackVirtualServers) > 0 }
	return len(m.failingScripts()) == 0 && slices.ContainsFunc(serving.SyncGroup(m.director, m.Spec), tracksPool)
}

// seeksSuccessor reports whether the member gives up the VIPs to any director whose service works.
func (m member) seeksSuccessor() bool { return m.serviceFailure() != noFailure && m.yieldsOnService() }

// yieldsServiceTo reports whether the member's service fails, and that of another director is proven to work.
func (m member) yieldsServiceTo(other member) bool {
	if !m.seeksSuccessor() || other.Status.LocalService.Verdict != "" {
		return false
	}

	// A director that has missed an apply may lack the tracker, and so report no failure.
	scripts, others := m.provingTrackers()
	theirScripts, theirOthers := other.provingTrackers()
	if !containsAll(theirScripts, scripts) || !containsAll(theirOthers, others) {
		return false
	}

	// Checks do not run in step. A script whose last run failed is probably about to report the same failure there.
	return !slices.ContainsFunc(scripts, func(name string) bool { return other.director.CheckScripts[name].Status.IsAboutToFail() })
}

func containsAll(names, wanted []string) bool {
	return !slices.ContainsFunc(wanted, func(name string) bool { return !slices.Contains(names, name) })
}

// serviceMove returns the move to a director whose service works, if that of the holder fails.
func (f facts) serviceMove(object spec.Subject, r ranking) (_ move, found bool) {
	own, _ := r.own()

	// The directors share their real servers, so this one may only be the first to notice. outage waits for the others.
	if own.mayFailOnlyByPool() {
		return move{}, false
	}

	for _, successor := range r.others(own.isDemotedBy) {
		notHeldBack := successor.Status.Reason == "" || successor.Status.WaitsOnlyToPreempt()
		wouldTakeOver := !successor.active && notHeldBack
		if !wouldTakeOver || !own.yieldsServiceTo(successor.member) {
			continue
		}

		// The move must not trade one outage for another.
		if serving.Lost(own.director, successor.director, r.vips) != "" {
			continue
		}

		return move{
			reason:  outageReason(successor, own.Status.LocalService.Detail),
			wait:    weightsFirst - f.lasted(condition{object, "local service"}),
			urgent:  true,
			service: own.serviceFailure(),
		}, true
	}
	return move{}, false
}

// serviceObstacle returns why this director's own service keeps an instance from preempting, or "". veto means that the
// holder's snapshot confirms the reason, so that it applies even if the holder's priority drops.
func (f facts) serviceObstacle(instance string) (reason string, veto bool) {
	own := member{f.own, f.own.VRRPInstances[instance]}
	if !own.yieldsOnService() {
		return "", false
	}

	object := spec.KindVRRPInstance.Named(instance)
	r := f.rank(object)
	failure := own.serviceFailure()

	// A pause of the holder's API must not return the VIPs to a dead service. But the holder may be no better, so in the
	// end the priorities decide.
	holders := r.holders()
	if len(holders) == 0 {
		if failure != noFailure && f.lasted(condition{object, "unreadable holder"}) < maxBusy {
			return own.Status.LocalService.Detail, false
		}
		return "", false
	}
	holder := holders[0]

	if f.endsOutage(object, r) {
		return "", false
	}
	if failure > holder.serviceFailure() {
		return own.Status.LocalService.Detail, true
	}

	// A service that works most of the time is better than a failing holder.
	holderFails := holder.Status.LocalService.Verdict == spec.VerdictNo || holder.failsUnlike(own)
	if holderFails && !f.awaitsYield(object, holder.member, own) {
		return "", false
	}

	reason = own.flapping()
	return reason, reason != ""
}

// awaitsYield reports whether a backup leaves a move to the holder's damped yield, because an overload would follow the VIPs.
// The wait is bounded, since the holder may be frozen and unable to read the backup.
func (f facts) awaitsYield(object spec.Subject, holder, backup member) bool {
	willYield := holder.serviceFailure() == serviceImpaired && holder.yieldsServiceTo(backup)
	return willYield && f.lasted(condition{object, "impaired holder"}) < maxUncertain
}

// waitsOutFlapping reports whether a backup does not preempt because its service has failed repeatedly.
func (m member) waitsOutFlapping() bool {
	return m.Status.WaitsOnlyToPreempt() && m.yieldsOnService() && m.flapping() != ""
}

// flapping describes a tracker that has failed repeatedly, or returns "".
func (m member) flapping() string {
	scripts, _ := m.provingTrackers()
	for _, name := range scripts {
		if until := m.director.CheckScripts[name].Status.FlappingUntil; !until.IsZero() {
			return fmt.Sprintf("check script %s is flapping, so it waits until %s", name, until.UTC().Format(time.RFC3339))
		}
	}
	return ""
}
