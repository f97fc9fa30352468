package lifecycle

import (
	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// VIPOutage returns the Outage of a kind that holds VIPs. It omits what other warnings or the plan itself show.
func VIPOutage(kind spec.Kind, failure failureFunc) func(*serving.Judge, string) (string, spec.Warning) {
	return func(c *serving.Judge, name string) (string, spec.Warning) {
		verdict := c.VIP(kind.Named(name))
		reason := verdict.Redundant.Reason
		shownAsDrift := reason == serving.Stale || reason == serving.NotConfigured

		// Validation warns of weights that move nothing, and a director that is only starting needs no action.
		needsAction := verdict.Redundant.Verdict == spec.VerdictNo && reason != serving.NoFailover

		for _, w := range verdict.Problems {
			switch {
			case w.Code == spec.WarningSplitBrain:
				return "Has a Split Brain", w
			case w.Code == spec.WarningMultiplePrimaries:
				return "Has Multiple Primaries", w
			case w.Code == spec.WarningNotServed && !failsEverywhere(c.Cluster, kind.Named(name), failure):
				return "Is Down", w
			case w.Code == spec.WarningServingUnknown && verdict.Served.Reason == serving.VIPRefuses:
				w.Code = spec.WarningNotServed // the code that meant accepts
				return "May Be Down", w
			case w.Code == spec.WarningNotRedundant && needsAction && !shownAsDrift:
				return "Is Not Redundant", w
			}
		}
		return "", spec.Warning{}
	}
}

// failsEverywhere reports whether addFailureWarning covers the outage.
func failsEverywhere(c serving.Cluster, object spec.Subject, failure failureFunc) bool {
	for _, s := range c {
		if s == nil || s.ETagOf(object.Kind, object.Name) == "" {
			continue
		}
		if why, _ := failure(s, object.Name); why == "" {
			return false
		}
	}
	return true
}

type failureFunc = func(s *spec.Snapshot, key string) (why, consequence string)
