package readiness

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// successorWait is how long a planned failover waits for a director that is still getting ready.
const successorWait = 15 * time.Second

// AwaitSuccessor returns why a planned failover of an instance would cost traffic, or "". What the director cannot find out
// is no obstacle.
func (g *Gate) AwaitSuccessor(ctx context.Context, instance string) string {
	for deadline := time.Now().Add(successorWait); ; {
		reason, mayPass := g.facts(ctx).withoutSuccessor(instance)
		if !mayPass || time.Now().After(deadline) {
			return reason
		}
		select {
		case <-ctx.Done():
			return reason
		case <-time.After(minPoll):
		}
	}
}

func (f facts) withoutSuccessor(instance string) (reason string, mayPass bool) {
	own, others := f.own, f.others
	switch {
	case own.VRRPInstances[instance].Status.State != spec.InstanceActive, f.hasBetterSuccessor(instance):
		return "", false
	case f.connections.PeersBehind:
		return "no other director has learned the open connections", true
	case f.silentPeer() != "":
		return "no sync messages arrive from director " + f.silentPeer() + ", so it may lack the open connections", true
	}
	cluster := f.cluster()
	for _, name := range slices.Sorted(maps.Keys(others)) {
		switch obstacle := successorObstacle(cluster, name, instance); {
		case obstacle.Reason == serving.Unreachable, obstacle.Verdict == serving.Yes:
			return "", false
		case obstacle.Reason == serving.Ineligible: // the election shows that nobody takes over
		case reason == "" || obstacle.Verdict == serving.Unknown:
			reason, mayPass = obstacle.String(), obstacle.Verdict == serving.Unknown
		}
	}
	return reason, mayPass
}

// hasBetterSuccessor reports whether this director is failing in a way that a backup is not.
func (f facts) hasBetterSuccessor(instance string) bool {
	own := member{f.own, f.own.VRRPInstances[instance]}
	for _, s := range f.others {
		if other, found := memberOf(s, own.Spec); found && other.Status.State == spec.InstanceBackup &&
			(own.failsUnlike(other) && serving.Lost(f.own, s, own.vips()) == "" || serving.Rescued(f.own, s, own.vips()) != "") {
			return true
		}
	}
	return false
}

// successorObstacle judges another director for the VIPs of an instance and its sync group.
func successorObstacle(cluster serving.Cluster, director, instance string) serving.Answer {
	own := member{cluster[self], cluster[self].VRRPInstances[instance]}
	for _, vip := range own.vips() {
		if cluster[director] != nil && !serving.Manages(cluster[director], vip) {
			return serving.Answer{Verdict: serving.No, Reason: serving.Ineligible}
		}
		if ready := cluster.Ready(director, vip); ready.Verdict != serving.Yes {
			return ready
		}
	}
	return serving.Answer{Verdict: serving.Yes}
}

// Abandoned names a VIP or a service that no director would serve after a failover of an anycast address, or returns "".
func (g *Gate) Abandoned(ctx context.Context, address string) string {
	return g.Others(ctx).Abandoned(g.Self(ctx), address)
}
