package ipvs

import (
	"maps"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// serviceOutage reports a service that is not served, is below its quorum, or has no standby that can serve it.
func serviceOutage(c *serving.Judge, name string) (condition string, _ spec.Warning) {
	if w, found := c.MultiplePrimaries(name); found {
		return "Has Multiple Primaries", w
	}

	answer := c.Served(name)
	if answer.Verdict == spec.VerdictUnknown {
		answer = failureOnAll(c.Cluster, name)
	}

	switch {
	case answer.Reason == serving.BelowQuorum:
		condition = "Is Below Its Quorum"
	case answer.Reason == serving.FailOpen && !serving.ClientsCannotConnect(c.Cluster[answer.Director], name):
		condition = "Is Failing Open"
	case answer.Reason == serving.BackupServers:
		condition = "Is Using Its Backup Servers"
	case answer.Verdict == spec.VerdictNo:
		condition = "Is Down"
	case answer.Verdict == spec.VerdictYes:
		return redundancyWarning(c, name)
	}

	return condition, spec.Warning{Code: spec.WarningServiceDown, Object: spec.KindVirtualServer.Named(name), Message: answer.String(),
		Fix: c.FixSlowPool(name)}
}

// redundancyWarning reports a served service that a failover would hurt. It omits what the plan itself shows and repairs.
func redundancyWarning(c *serving.Judge, name string) (condition string, _ spec.Warning) {
	subject := spec.KindVirtualServer.Named(name)
	if active := c.SplitBrain(name); active != "" {
		return "Has a Split Brain", spec.Warning{Code: spec.WarningSplitBrain, Object: subject, Message: active,
			Fix: spec.FixByRunning("on each of them, run", "lvs-agent doctor")}
	}

	switch answer := c.Redundant(name); answer.Reason {
	case serving.ChecksFail, serving.NoWeight, serving.Ineligible, serving.NotProgrammed, serving.NoRoute, serving.NotForwarded,
		serving.SourcesDiffer, serving.FailOpen:
		return "Is Not Redundant", spec.Warning{Code: spec.WarningNotRedundant, Object: subject, Message: answer.String()}
	}
	return "", spec.Warning{}
}

// failureOnAll returns why no reachable director can serve a service, or the zero Answer if one may. That deserves a
// warning even when the holder of the VIP is unknown.
func failureOnAll(c serving.Cluster, name string) (failure spec.Answer) {
	for _, director := range slices.Sorted(maps.Keys(c)) {
		switch answer := serving.CanServe(c[director], name); {
		case answer.Reason == serving.Unreachable, answer.Reason == serving.NotConfigured:
		case answer.Verdict != spec.VerdictNo:
			return spec.Answer{}
		case failure.Director == "":
			failure = answer
			failure.Director = director
		}
	}
	return failure
}
