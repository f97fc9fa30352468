package vrrp

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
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
func planRollout(ctx context.Context, c rollout.Change[spec.VRRPInstance]) rollout.Plan {
	before := c.Current(ctx)
	if changesAuth(c, before) {
		return planAuthRollout(ctx, c, before)
	}
	return planInOrder(ctx, c, before)
}

// planInOrder changes the backups first. It holds them if they would stop accepting the active director's adverts.
func planInOrder(ctx context.Context, c rollout.Change[spec.VRRPInstance], before map[string]spec.VRRPInstance) rollout.Plan {
	after := map[string]spec.VRRPInstance{}
	for _, d := range c.Keep {
		after[d.Name] = c.Want(d.Name)
	}

	idle, active := c.ByTraffic(ctx, carriesInstance)
	separates := len(c.Keep)+len(c.Drop) > 1 && needsHold(before, after, idle, len(active) > 0)
	plan := c.InBatches(rollout.ActiveLast(idle, active)...)
	if separates {
		// Held backups cannot take over, so a director that leaves hands the VIPs over before the first write.
		if handOverFirst(ctx, c) {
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

// planWithHold plans a change that separates the active director from its backups until all have it. The backups get it
// first, with a hold that prevents a split brain. The hold is released once the active director has the change, is active
// again, and its adverts arrive. If the provider dies, the hold lasts until it expires and the backup receives that
// director's adverts.
func planWithHold(c rollout.Change[spec.VRRPInstance], idle, active []*cluster.Director) rollout.Plan {
	batches := rollout.ActiveLast(idle, active)
	backups, last := slices.Concat(batches[:len(batches)-1]...), batches[len(batches)-1]
	const lowestPriority = 1
	v := c.Want(last[0].Name)
	election := spec.ActiveDownInterval(v.Version, lowestPriority, v.AdvertisementInterval.Std())

	var mu sync.Mutex
	var problems diag.Diagnostics
	var advertises atomic.Bool
	var receiving sync.Map // has the backups that received adverts before the change
	advertLimit := 3*v.AdvertisementInterval.Std() + time.Second
	hears := func(ctx context.Context, d *cluster.Director) bool {
		received, _ := awaitAdvert(ctx, d, c.ID.Key, election+advertLimit)
		return received
	}
	return rollout.Plan{Uninterruptible: true, Hears: hears, Report: func() diag.Diagnostics { return problems }, Steps: []rollout.Step{
		{Directors: backups, Hold: 2*election + holdMargin, Before: func(ctx context.Context, d *cluster.Director) error {
			if object, err := d.Client.VRRPInstances().Get(ctx, d.KeyOf(c.ID)); err == nil && object.Status.AdvertsReceived > 0 {
				receiving.Store(d, true)
			}
			return nil
		}},
		c.DropStep(),
		{Directors: last, After: func(ctx context.Context, d *cluster.Director) error {
			if slices.Contains(active, d) {
				state := awaitActive(ctx, d, c.ID.Key, election+electionMargin)
				advertises.Store(advertises.Load() || state.State == spec.InstanceActive)
				mu.Lock()
				defer mu.Unlock()
				problems.Append(notActive(d.Name, c.ID.Key, state, c.Cluster.Verify)...)
			}
			return nil // if it is not active by now, the backups have to take part
		}},
		{Directors: backups, Before: func(ctx context.Context, d *cluster.Director) error {
			if _, did := receiving.Load(d); !did || !c.Cluster.Verify || !advertises.Load() {
				return nil
			}
			_, err := awaitAdvert(ctx, d, c.ID.Key, advertLimit)
			if err != nil && slices.ContainsFunc(active, func(holder *cluster.Director) bool {
				return awaitActive(ctx, holder, c.ID.Key, holderTimeout).State == spec.InstanceActive
			}) {
				return err
			}
			return nil // a holder that has failed meanwhile needs its backup
		}},
	}}
}

// awaitAdvert returns an error if a backup accepts no advert in time, so that it would become active too.
func awaitAdvert(ctx context.Context, d *cluster.Director, name string, limit time.Duration) (received bool, _ error) {
	var first *spec.VRRPInstanceStatus
	for deadline := time.Now().Add(limit); ; time.Sleep(advertPoll) {
		object, err := d.Client.VRRPInstances().Get(ctx, name)
		if err != nil {
			return false, nil //nolint:nilerr // the write that follows reports it
		}
		s := object.Status
		switch first = cmp.Or(first, &s); {
		case s.State != spec.InstanceBackup, s.AdvertsReceived != first.AdvertsReceived:
			return s.State == spec.InstanceBackup, nil
		case time.Now().After(deadline):
			return false, fmt.Errorf("with this change, %s receives no adverts from the active director, which would cause a split brain (%s)", d.Name,
				cmp.Or(strings.Join(s.Warnings, "; "), "check that the firewalls and the network pass IP protocol 112 between the directors"))
		}
	}
}

// awaitActive waits until a director is active in an instance, fails to respond, or the limit is reached. It returns
// the last state that it read.
func awaitActive(ctx context.Context, d *cluster.Director, name string, limit time.Duration) (last spec.VRRPInstanceState) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	for {
		object, err := d.Client.VRRPInstances().Get(ctx, name)
		if err != nil {
			return last
		}
		if last = object.Status.VRRPInstanceState; last.State == spec.InstanceActive || !goroutine.Sleep(ctx, electionPoll) {
			return last
		}
	}
}

// notActive reports a director that did not regain the active role. A fault that the trial could not foresee is an
// error, since the other directors have the same change.
func notActive(director, instance string, s spec.VRRPInstanceState, verify bool) (diags diag.Diagnostics) {
	const summary = "Director Is No Longer Active"
	detail := fmt.Sprintf("Director %s was active in VRRP instance %q. After the change its state is %s (%s). Check with "+
		"lvs-agent status --cluster that another director has the VIPs, and revert the change if none does.",
		director, instance, cmp.Or(s.State, "unknown"), cmp.Or(s.Reason, "no reason given"))
	switch {
	case s.State == spec.InstanceFault && verify:
		diags.AddError(summary, detail)
	case s.State != spec.InstanceActive:
		diags.AddWarning(summary, detail)
	}
	return diags
}

// causesSplitBrain reports whether a director with its new spec and another one with its old spec would reject each other's
// adverts. An instance that moves to another interface leaves its network, so it counts as well.
func causesSplitBrain(before, after map[string]spec.VRRPInstance) bool {
	for name, is := range before {
		for other, willBe := range after {
			switch {
			case name != other && (!is.Hears(&willBe) || !willBe.Hears(&is)),
				name == other && is.Interface != willBe.Interface:
				return true
			}
		}
	}
	return false
}

// carriesInstance reports whether the director is active in a virtual router.
func carriesInstance(s *spec.Snapshot, name string) bool {
	return s.VRRPInstances[name].Status.State == spec.InstanceActive
}
