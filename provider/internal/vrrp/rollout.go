package vrrp

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/diagnostic"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/rollout"
)

const (
	// holdMargin is added to a hold, because the directors also need time to apply the change.
	holdMargin = 30 * time.Second
	// electionMargin is added to the length of an election, for busy hosts.
	electionMargin = 5 * time.Second
	// electionPoll is the polling interval while waiting for a director to become active.
	electionPoll = 200 * time.Millisecond
	// holderTimeout is how long a director whose adverts do not arrive has to confirm that it is active.
	holderTimeout = 2 * time.Second
	// advertPoll is the polling interval while waiting for a backup to receive an advert.
	advertPoll = 50 * time.Millisecond
)

// planRollout plans the update of an instance.
func planRollout(ctx context.Context, c instanceChange) rollout.Plan {
	before := c.Current(ctx)
	if changesAuth(c, before) {
		return planAuthRollout(ctx, c, before)
	}
	return planInOrder(ctx, c, before)
}

// planInOrder changes the backups first. It holds them back if they would stop accepting the active director's adverts.
func planInOrder(ctx context.Context, c instanceChange, before map[string]spec.VRRPInstance) rollout.Plan {
	after := map[string]spec.VRRPInstance{}
	for _, d := range c.Keep {
		after[d.Name] = c.Want(d.Name)
	}

	idle, active := c.ByTraffic(ctx, carriesInstance)
	separates := len(c.Keep)+len(c.Drop) > 1 && needsHold(before, after, idle, len(active) > 0)
	plan := c.InBatches(rollout.ActiveLast(idle, active)...)
	if separates {
		// A backup that is held back cannot take over, so a director that leaves fails over before the first write.
		if failOverFirst(ctx, c) {
			idle, active = byCurrentRole(ctx, c)
		}
		plan = planWithHold(c, idle, active)
	}
	guardDeparture(plan, c, !separates)

	if causesSplitBrain(c.Skipped, after) {
		plan.Warnings.AddWarning("Two Directors May Be Active",
			fmt.Sprintf("%s was skipped, and can no longer exchange adverts with the other members. If it is running, it "+
				"is also active (split brain) until it receives the "+
				"change.", diagnostic.JoinNames(slices.Sorted(maps.Keys(c.Skipped)))))
	}
	return plan
}

// needsHold reports whether backups with the new spec would be separated from a director that changes after them. A
// backup that only catches up is not: it needs no hold, and could not get one if it has become active meanwhile.
func needsHold(before, after map[string]spec.VRRPInstance, backups []*cluster.Director, activeKnown bool) bool {
	later := maps.Clone(before)
	if activeKnown {
		for _, d := range backups {
			delete(later, d.Name)
		}
	}
	return causesSplitBrain(later, after)
}

// causesSplitBrain reports whether a director with its new spec and another one with its old spec would reject each other's
// adverts. An instance that moves to another interface leaves its network, so it counts as well.
func causesSplitBrain(before, after map[string]spec.VRRPInstance) bool {
	for name, is := range before {
		for other, willBe := range after {
			separated := name != other && !exchangeAdverts(&is, &willBe)
			leavesNetwork := name == other && is.Interface != willBe.Interface
			if separated || leavesNetwork {
				return true
			}
		}
	}
	return false
}

// exchangeAdverts reports whether each of two routers accepts the adverts of the other.
func exchangeAdverts(a, b *spec.VRRPInstance) bool {
	return a.Hears(b) && b.Hears(a)
}

// carriesInstance reports whether the director is active in a virtual router.
func carriesInstance(s *spec.Snapshot, name string) bool {
	return s.VRRPInstances[name].Status.State == spec.InstanceActive
}
