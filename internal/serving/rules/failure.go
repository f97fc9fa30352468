package rules

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// This file defines when a holder is failing.

// failure is something that the holder's clients suffer, and that the candidate would end. The zero value means none.
type failure struct {
	// rule is the row that acts on it.
	rule   spec.Rule
	detail string
	// settle is how long it has to last before it moves the VIPs without a request.
	settle time.Duration
}

// Grounds names what counts against the holder, or is "". The caller measures for how long that stays the same.
func (c Case) Grounds() spec.Rule {
	if c.isBlind() {
		if c.asker().suspectedFact() == "" {
			return ""
		}
		return spec.RuleUnreadable
	}

	switch failure := c.failure(); {
	case failure.rule != "":
		return failure.rule
	case c.Holder.failsAgain():
		return spec.RuleUndo
	case c.weightsOverrideFailover():
		return spec.RuleTracker
	case c.Cause == Yield && c.outdated().rule != "":
		return spec.RuleOutdated
	}
	return ""
}

// failure returns the holder's gravest one. A move must not trade one outage for another.
func (c Case) failure() failure {
	if c.losesService() {
		return failure{}
	}
	if own := c.failureByYieldOn(); own.rule != "" {
		return own
	}
	return c.unservedService()
}

func (c Case) losesService() bool {
	return serving.Lost(c.Holder.Director, c.Candidate.Director, c.Holder.OnVIPs) != ""
}

func (c Case) failureByYieldOn() failure {
	d := c.Holder.reasonToYield(c.Candidate.Member)

	var settle time.Duration
	if c.Cause == Yield && failsService(c.Holder.Member) {
		settle = weightsFirst
	}

	switch {
	case d.harm > serviceImpaired:
		return failure{spec.RuleOutage, d.detail, settle}
	case d.harm == noHarm:
		return failure{}
	case c.Holder.mayFailOnlyByPool():
		// The directors share their real servers, so this one may only be the first to notice. unservedService waits for that.
		return failure{}
	}
	return failure{spec.RuleOverload, d.detail, settle}
}

// unservedService needs no yield_on. A service that an apply has not added to the holder yet is no failure.
func (c Case) unservedService() failure {
	holder, candidate := c.Holder, c.Candidate
	isWorse := holder.isWorseThan(candidate)

	if service := serving.Rescued(holder.Director, candidate.Director, holder.OnVIPs); service != "" {
		// No priority or request backs a yield, so it needs a passed check. A server without one proves nothing.
		isProven := isWorse && serving.Proven(candidate.Director, service)
		if c.Cause != Yield || isProven {
			// The candidate may only have seen a shared recovery first.
			settle := min(RecoveryTime(holder.Director.VirtualServers[service]), MaxUncertain)
			return failure{spec.RuleUnserved, holder.Services[service].Detail, settle}
		}
	}
	if !isWorse {
		return failure{}
	}

	// If a backup holds the VIP, the VIP is moving from another instance, through which that director still serves it.
	candidateHasVIP := func(vip netip.Addr) bool { return serving.Holds(candidate.Director, vip) }
	if candidate.Status.State == spec.InstanceBackup && slices.ContainsFunc(holder.vips, candidateHasVIP) {
		for _, name := range slices.Sorted(maps.Keys(holder.Services)) {
			if lack := holder.Services[name]; lack.Reason == serving.NotConfigured || lack.Reason == serving.NoServers {
				return failure{rule: spec.RuleUnserved, detail: lack.Detail}
			}
		}
	}

	// The holder's firewall drops the clients of its own programs.
	if local := holder.Services[serving.OwnService]; local.Reason == serving.NotForwarded {
		return failure{spec.RuleUnserved, local.Detail, FillPause}
	}
	return failure{}
}

// outdated returns a part of the configuration that only the candidate has.
func (c Case) outdated() failure {
	holder, candidate := c.Holder, c.Candidate
	if service := holder.ExcludedUnlike(candidate); service != "" {
		detail := fmt.Sprintf("virtual server %s is placed on director %s, and not on this one", service, candidate.Name)
		return failure{spec.RuleOutdated, detail, FillPause}
	}

	// With preempt = false, an outdated holder yields only right after an election.
	mayMove := candidate.Spec.Preempt || c.SinceElection < ElectionWindow || holder.isAnycast()
	hasMissedChange := holder.Outdated != "" && candidate.Outdated == ""
	if hasMissedChange && mayMove && holder.isDemotedBy(candidate) {
		return failure{spec.RuleOutdated, holder.Outdated, max(FillPause, candidate.Spec.PreemptDelay.Std())}
	}
	return failure{}
}

// ExcludedUnlike returns a virtual server that is not placed on the director and that a better one can serve, or "".
func (s Standing) ExcludedUnlike(other Standing) string {
	for _, name := range s.Excluded {
		if _, lacks := other.Services[name]; !lacks && !s.isAnycast() && s.isDemotedBy(other) {
			return name
		}
	}
	return ""
}

// MayBeFailing reports whether there is any sign that a holder does not serve. That moves nothing, because no other director
// need do better and a filter may drop only a witness's probes. But it lifts damping, and calls for an explanation.
func (s Standing) MayBeFailing() bool {
	isUnreached := func(service string) bool { return witnessFails(s.Director.VirtualServers[service].Status.Path) }
	return s.showsFailure() || slices.ContainsFunc(s.OnVIPs, isUnreached)
}

// showsFailure is MayBeFailing without the virtual servers.
func (m Member) showsFailure() bool {
	return m.Status.LocalService.Verdict == spec.VerdictNo || m.Status.Network.Reason == spec.ReasonCutOff || witnessFails(m.Status.Path)
}

// witnessFails omits lost probes among answered ones, which an overload causes.
func witnessFails(path spec.Answer) bool {
	return path.Verdict == spec.VerdictNo && path.Reason != serving.PathLossy
}

// RecoveryTime returns how long the slowest server of a service takes to become healthy.
func RecoveryTime(service spec.VirtualServerSnapshot) (longest time.Duration) {
	for _, server := range service.RealServers {
		if c := service.Spec.Resolve(server.Spec).HealthCheck; c != nil {
			longest = max(longest, c.RecoveryTime())
		}
	}
	return longest
}
