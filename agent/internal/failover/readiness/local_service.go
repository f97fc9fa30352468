package readiness

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// This file ranks directors by their own programs, for instances with yield_on = ["service"].

func (m member) provingTrackers() (scripts, others []string) {
	script := func(name string) spec.CheckScript { return m.director.CheckScripts[name].Spec }
	return spec.ProvingTrackers(serving.SyncGroup(m.director, m.Spec), script)
}

// serviceFailure returns how badly the trackers that prove the service fail.
func (m member) serviceFailure() harm {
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
func (m member) failingScripts() (failing []checkScript) {
	names, _ := m.provingTrackers()
	for _, name := range names {
		if script := m.director.CheckScripts[name]; script.Status.Known() && !script.Status.Passing {
			failing = append(failing, script)
		}
	}
	return failing
}

// showsStop reports whether a script's failure is one that no overload explains.
func showsStop(script checkScript) bool { return script.Status.Stopped || script.Status.Standby }

// mayFailOnlyByPool reports whether a tracked virtual server may be all that fails.
func (m member) mayFailOnlyByPool() bool {
	tracksPool := func(v spec.VRRPInstance) bool { return len(v.TrackVirtualServers) > 0 }
	return len(m.failingScripts()) == 0 && slices.ContainsFunc(serving.SyncGroup(m.director, m.Spec), tracksPool)
}

func failsService(m member) bool { return m.serviceFailure() != noHarm }

// serviceDeficit compares the trackers that prove the service.
func serviceDeficit(m, other member) deficit {
	failure := m.serviceFailure()
	if failure <= other.serviceFailure() {
		return deficit{}
	}
	return deficit{harm: failure, detail: m.Status.LocalService.Detail, unproven: !other.passesTrackersOf(m)}
}

// passesTrackersOf reports whether the member's service is proven to work, by the same trackers that another one has.
func (m member) passesTrackersOf(other member) bool {
	if m.Status.LocalService.Verdict != "" {
		return false
	}

	// A director that has missed an apply may lack the tracker, and so report no failure.
	scripts, others := other.provingTrackers()
	ownScripts, ownOthers := m.provingTrackers()
	if !containsAll(ownScripts, scripts) || !containsAll(ownOthers, others) {
		return false
	}

	// Checks do not run in step. A script whose last run failed is probably about to report the same failure.
	return !slices.ContainsFunc(scripts, func(name string) bool { return m.director.CheckScripts[name].Status.IsAboutToFail() })
}

func containsAll(names, wanted []string) bool {
	return !slices.ContainsFunc(wanted, func(name string) bool { return !slices.Contains(names, name) })
}

// awaitsYield reports whether a backup leaves a move to the holder's damped yield, because an overload would follow the VIPs.
// The wait is bounded, since the holder may be frozen and unable to read the backup.
func (f facts) awaitsYield(object spec.Subject, holder, backup member) bool {
	willYield := holder.reasonToYield(backup).harm == serviceImpaired
	return willYield && f.lasted(condition{object, "impaired holder"}) < maxUncertain
}

// waitsOutFlapping reports whether a backup does not preempt because its service or network has failed repeatedly.
func (m member) waitsOutFlapping() bool {
	return m.Status.WaitsOnlyToPreempt() && m.flapping() != ""
}

// flapping describes a tracker or a network that has failed repeatedly, or returns "".
func (m member) flapping() string { return cmp.Or(m.serviceFlapping(), m.networkFlapping()) }

// serviceFlapping describes a tracker that has failed repeatedly, or returns "".
func (m member) serviceFlapping() string {
	if !m.yieldsOn(spec.YieldOnService) {
		return ""
	}

	scripts, _ := m.provingTrackers()
	for _, name := range scripts {
		if until := m.director.CheckScripts[name].Status.FlappingUntil; !until.IsZero() {
			return fmt.Sprintf("check script %s is flapping, so it waits until %s", name, until.UTC().Format(time.RFC3339))
		}
	}
	return ""
}
