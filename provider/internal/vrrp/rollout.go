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

// planWithHold plans a change that separates the active director from its backups until all have it. The backups get it
// first, with a hold that prevents a split brain. The hold is released once the active director has the change, is active
// again, and its adverts arrive. If the provider dies, the hold lasts until it expires and the backup receives that
// director's adverts.
func planWithHold(c instanceChange, idle, active []*cluster.Director) rollout.Plan {
	batches := rollout.ActiveLast(idle, active)
	backups := slices.Concat(batches[:len(batches)-1]...)
	last := batches[len(batches)-1]

	// The lowest priority has the longest Active_Down_Interval.
	const lowestPriority = 1
	v := c.Want(last[0].Name)
	r := &holdRollout{
		change:      c,
		active:      active,
		election:    spec.ActiveDownInterval(v.Version, lowestPriority, v.AdvertisementInterval.Std()),
		advertLimit: 3*v.AdvertisementInterval.Std() + time.Second,
	}

	return rollout.Plan{
		Uninterruptible: true,
		Hears:           r.hears,
		Report:          r.report,
		Steps: []rollout.Step{
			{Directors: backups, Hold: 2*r.election + holdMargin, Before: r.recordReception},
			c.DropStep(),
			{Directors: last, After: r.awaitActiveAgain},
			{Directors: backups, Before: r.verifyReception}, // A write without a hold releases the hold.
		},
	}
}

// holdRollout is what the steps of planWithHold learn for the steps after them. Its facts are only added, never retracted.
// The steps run in sequence, but each calls its methods concurrently for its directors.
type holdRollout struct {
	change instanceChange
	// active are the directors that were active before the change.
	active []*cluster.Director
	// election is the longest time that a director with the new spec takes to become active.
	election time.Duration
	// advertLimit is how long a backup may take to receive an advert from an active director.
	advertLimit time.Duration

	// receivedBefore has the backups that received adverts before the change, as *cluster.Director keys.
	receivedBefore sync.Map
	// activeAgain is set once a director in active has become active with the new spec.
	activeAgain atomic.Bool

	// mu guards problems.
	mu       sync.Mutex
	problems diag.Diagnostics
}

// recordReception records whether a backup has received adverts with its old spec.
func (r *holdRollout) recordReception(ctx context.Context, d *cluster.Director) error {
	object, err := d.Client.VRRPInstances().Get(ctx, d.KeyOf(r.change.ID))
	if err == nil && object.Status.AdvertsReceived > 0 {
		r.receivedBefore.Store(d, true)
	}
	return nil
}

// awaitActiveAgain gives a director that was active the time to regain its role. It never stops the rollout: if the
// director is not active by then, the backups must be released so that they can take over.
func (r *holdRollout) awaitActiveAgain(ctx context.Context, d *cluster.Director) error {
	if !slices.Contains(r.active, d) {
		return nil
	}

	state := awaitActive(ctx, d, r.change.ID.Key, r.election+electionMargin)
	if state.State == spec.InstanceActive {
		r.activeAgain.Store(true)
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	r.problems.Append(notActive(d.Name, r.change.ID.Key, state, r.change.Cluster.Verify)...)
	return nil
}

// verifyReception returns an error if releasing a backup would cause a split brain.
func (r *holdRollout) verifyReception(ctx context.Context, d *cluster.Director) error {
	// Silence is a regression only if the backup received adverts before, and a director sends them now.
	_, receivedBefore := r.receivedBefore.Load(d)
	expectsAdverts := receivedBefore && r.activeAgain.Load()
	if !expectsAdverts || !r.change.Cluster.Verify {
		return nil
	}

	// A holder that has failed in the meantime is silent too, but needs its backup.
	stillActive := func(holder *cluster.Director) bool {
		return awaitActive(ctx, holder, r.change.ID.Key, holderTimeout).State == spec.InstanceActive
	}
	_, err := awaitAdvert(ctx, d, r.change.ID.Key, r.advertLimit)
	if err != nil && slices.ContainsFunc(r.active, stillActive) {
		return err
	}
	return nil
}

// hears reports whether a backup receives an advert. It allows time for an election first.
func (r *holdRollout) hears(ctx context.Context, d *cluster.Director) bool {
	received, _ := awaitAdvert(ctx, d, r.change.ID.Key, r.election+r.advertLimit)
	return received
}

// report returns the diagnostics about directors that did not become active again.
func (r *holdRollout) report() diag.Diagnostics {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.problems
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
		if first == nil {
			first = &s
		}

		switch {
		case s.State != spec.InstanceBackup:
			return false, nil
		case s.AdvertsReceived != first.AdvertsReceived:
			return true, nil
		case time.Now().After(deadline):
			hint := cmp.Or(strings.Join(s.Warnings, "; "),
				"check that the firewalls and the network pass IP protocol 112 between the directors")
			return false, fmt.Errorf("with this change, %s receives no adverts from the active director, "+
				"which would cause a split brain (%s)", d.Name, hint)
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

		last = object.Status.VRRPInstanceState
		if last.State == spec.InstanceActive || !goroutine.Sleep(ctx, electionPoll) {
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
