package readiness

import (
	"context"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// This file ranks a director that did not serve after a failover or a preemption.

// ReturnObstacles returns, for each of some instances that this director fails to serve, why it must not give the VIPs up.
// It omits the instances that another director can take.
func (g *Gate) ReturnObstacles(ctx context.Context, instances []string) map[string]string {
	sources := g.until(func(partial facts) bool { return len(partial.returnObstacles(instances)) == 0 })
	return sources.facts(ctx).returnObstacles(instances)
}

func (f facts) returnObstacles(instances []string) map[string]string {
	obstacles := map[string]string{}
	for _, name := range instances {
		if reason := f.rank(spec.KindVRRPInstance.Named(name)).returnObstacle(); reason != "" {
			obstacles[name] = reason
		}
	}
	return obstacles
}

func (r ranking) returnObstacle() string {
	own, exists := r.own()
	if !exists {
		return "the instance is being changed"
	}

	reason := "no other director can be read"
	for _, other := range slices.Backward(r.others(func(standing) bool { return true })) {
		if reason = r.obstacleToRelief(own, other); reason == "" {
			break
		}
	}
	return reason
}

// obstacleToRelief returns why another director must not replace a holder that has failed its takeover, or "".
func (r ranking) obstacleToRelief(holder, other standing) string {
	heldBack := other.Status.Reason != "" && !other.Status.WaitsOnlyToPreempt()
	fails := other.Status.LocalService.Verdict == spec.VerdictNo || other.failsUnlike(holder.member) || other.isDisconnected()
	lacksService := serving.Lost(holder.director, other.director, r.vips) != ""

	switch {
	case holder.Spec.Priority == spec.OwnerPriority:
		return "the owner of the addresses never yields"
	case serving.FollowsPrimary(holder.director, holder.Spec):
		// A hook may have promoted this database, and no check need have noticed that yet.
		return "the database on another director may be superseded"
	case other.Status.State != spec.InstanceBackup, heldBack:
		return "director " + other.name + " would not take over"
	case fails, lacksService, other.FailedTakeover != "":
		return "director " + other.name + " cannot serve either"
	}
	return ""
}

// failedTakeover returns why the member does not preempt a working holder, or "".
func (m member) failedTakeover() string {
	if m.Status.FailedTakeover == "" {
		return ""
	}
	return "its last takeover was undone"
}

// failsAgain reports whether a demoted member holds the VIPs, and its witness still cannot connect.
func (m member) failsAgain() bool {
	return m.Status.FailedTakeover != "" && m.Status.Path.Verdict == spec.VerdictNo
}
