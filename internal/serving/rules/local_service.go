package rules

import (
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// This file ranks directors by their own programs, for instances with yield_on = ["service"].

func (m Member) provingTrackers() (scripts, others []string) {
	script := func(name string) spec.CheckScript { return m.Director.CheckScripts[name].Spec }
	return spec.ProvingTrackers(m.group(), script)
}

// ProvingScripts returns the check scripts that prove the member's service.
func (m Member) ProvingScripts() []string {
	scripts, _ := m.provingTrackers()
	return scripts
}

// serviceFailure returns how badly the trackers that prove the service fail.
func (m Member) serviceFailure() harm {
	reason := m.Status.LocalService.Reason
	if reason != spec.ReasonTrackerFails && reason != spec.ReasonStandby {
		return noHarm
	}

	if slices.ContainsFunc(m.failingScripts(), showsStop) {
		return serviceDown
	}
	return serviceImpaired
}

type checkScript = spec.Object[spec.CheckScript, spec.CheckScriptState]

// failingScripts returns the check scripts that prove the service and fail.
func (m Member) failingScripts() (failing []checkScript) {
	names, _ := m.provingTrackers()
	for _, name := range names {
		if script := m.Director.CheckScripts[name]; script.Status.Known() && !script.Status.Passing {
			failing = append(failing, script)
		}
	}
	return failing
}

// showsStop reports whether a script's failure is one that no overload explains.
func showsStop(script checkScript) bool { return script.Status.Stopped || script.Status.Standby }

// mayFailOnlyByPool reports whether a tracked virtual server may be all that fails.
func (m Member) mayFailOnlyByPool() bool {
	tracksPool := func(v spec.VRRPInstance) bool { return len(v.TrackVirtualServers) > 0 }
	return len(m.failingScripts()) == 0 && slices.ContainsFunc(m.group(), tracksPool)
}

func failsService(m Member) bool { return m.serviceFailure() != noHarm }

// serviceDeficit compares the trackers that prove the service.
func serviceDeficit(m, other Member) deficit {
	failure := m.serviceFailure()
	if failure <= other.serviceFailure() {
		return deficit{}
	}
	return deficit{harm: failure, detail: m.Status.LocalService.Detail, unproven: !other.doesBetterThan(m)}
}

// doesBetterThan reports whether the member's service is proven to do better than a failing one, by the same trackers.
func (m Member) doesBetterThan(other Member) bool {
	// Its takeover would begin the restart anew.
	if _, restartsService := m.unfinishedRestart(); restartsService {
		return false
	}

	// A stopped service has no client to lose, so one that is slow or not verified improves on it.
	local := m.Status.LocalService
	isUnverified := local.Verdict == spec.VerdictUnknown && local.Reason != spec.ReasonChecksPending
	mayServeSome := m.MayBeOverloaded() || isUnverified
	improvesOnStop := mayServeSome && other.HasStopped()
	if local.Verdict != "" && !improvesOnStop {
		return false
	}

	// A director that has missed an apply may lack the tracker, and so report no failure.
	scripts, others := other.provingTrackers()
	ownScripts, ownOthers := m.provingTrackers()
	if !containsAll(ownScripts, scripts) || !containsAll(ownOthers, others) {
		return false
	}

	// Checks do not run in step. A script whose last run failed is probably about to report the same failure.
	return !slices.ContainsFunc(scripts, func(name string) bool { return m.Director.CheckScripts[name].Status.IsAboutToFail() })
}

func containsAll(names, wanted []string) bool {
	return !slices.ContainsFunc(wanted, func(name string) bool { return !slices.Contains(names, name) })
}

// flapping describes a tracker or a network that has failed repeatedly, and returns when all count as stable again.
func (m Member) flapping() (what string, until time.Time) {
	if until = m.Status.Network.FlappingUntil; !until.IsZero() {
		what = networkFlaps
	}
	if !m.yieldsOn(spec.YieldOnService) {
		return what, until
	}

	scripts, _ := m.provingTrackers()
	for _, name := range scripts {
		if stable := m.Director.CheckScripts[name].Status.FlappingUntil; stable.After(until) {
			what, until = "check script "+name+" is flapping", stable
		}
	}
	return what, until
}

// HasStopped reports whether the member's service is known not to run.
func (m Member) HasStopped() bool { return m.serviceFailure() == serviceDown }

// MayBeOverloaded reports whether the member's service runs, but times out or returns errors.
func (m Member) MayBeOverloaded() bool { return m.serviceFailure() == serviceImpaired }

// FollowsPrimary is serving.FollowsPrimary for the member.
func (m Member) FollowsPrimary() bool { return serving.FollowsPrimary(m.Director, m.Spec) }
