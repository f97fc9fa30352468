package vrrp

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/rollout"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/wait"
)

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
		change:        c,
		active:        active,
		election:      spec.ActiveDownInterval(v.Version, lowestPriority, v.AdvertisementInterval.Std()),
		advertOverdue: v.AdvertisementInterval.Std() * 5 / 4,
		advertLimit:   3*v.AdvertisementInterval.Std() + time.Second,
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
	// advertOverdue is the silence after which a backup has missed one advert.
	advertOverdue time.Duration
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

// recordReception records whether a backup receives adverts with its old spec.
func (r *holdRollout) recordReception(ctx context.Context, d *cluster.Director) error {
	object, err := d.Client.VRRPInstances().Get(ctx, d.KeyOf(r.change.ID))
	if err == nil && object.Status.AdvertsReceived > 0 && !object.Status.AdvertsBlocked {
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

	state, err := awaitActive(ctx, d, r.change.ID.Key, r.election+electionMargin)
	if state.State == spec.InstanceActive {
		r.activeAgain.Store(true)
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	r.problems.Append(notActive(d.Name, r.change.ID.Key, state, err, r.change.Cluster.Verify)...)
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
		state, _ := awaitActive(ctx, holder, r.change.ID.Key, holderTimeout)
		return state.State == spec.InstanceActive
	}

	// The holder is also queried after the first missed advert. Otherwise the hold would outlast the protocol's takeover time.
	var err error
	for _, limit := range []time.Duration{r.advertOverdue, r.advertLimit - r.advertOverdue} {
		_, err = awaitAdvert(ctx, d, r.change.ID.Key, limit)
		if wouldSplit := err != nil && slices.ContainsFunc(r.active, stillActive); !wouldSplit {
			return nil
		}
	}
	return err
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
	var first, last *spec.VRRPInstanceStatus
	advert := wait.For{What: "an advert of VRRP instance " + name, Directors: []string{d.Name}, Limit: limit, Poll: advertPoll}

	err := advert.Until(ctx, func() (bool, error) {
		object, err := d.Client.VRRPInstances().Get(ctx, name)
		if err != nil {
			return false, err
		}

		first, last = cmp.Or(first, &object.Status), &object.Status
		isBackup := last.State == spec.InstanceBackup
		received = isBackup && last.AdvertsReceived != first.AdvertsReceived
		return received || !isBackup, nil
	})

	if !wait.IsTimeout(err) || ctx.Err() != nil {
		return received, nil //nolint:nilerr // the write that follows reports any other error
	}

	hint := cmp.Or(strings.Join(last.Warnings, "; "), "check that the firewalls and the network pass IP protocol 112 between the directors")
	return false, fmt.Errorf("with this change, %s receives no adverts from the active director, which would cause a split "+
		"brain (%s): %w", d.Name, hint, err)
}

// awaitActive waits until a director is active in an instance, fails to respond, or the limit is reached. It returns
// the last state that it read, and why that is not active.
func awaitActive(ctx context.Context, d *cluster.Director, name string, limit time.Duration) (last spec.VRRPInstanceState, _ error) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()

	activation := wait.For{What: "VRRP instance " + name + " to become active", Directors: []string{d.Name}, Poll: electionPoll}

	err := activation.Until(ctx, func() (bool, error) {
		object, err := d.Client.VRRPInstances().Get(ctx, name)
		switch {
		case err == nil:
			last = object.Status.VRRPInstanceState
		case ctx.Err() != nil:
			return false, nil //nolint:nilerr // the limit has cut the request short, which Until reports as a timeout
		}
		return last.State == spec.InstanceActive, err
	})
	return last, err
}

// notActive reports a director that did not regain the active role. A fault that the trial could not foresee is an
// error, since the other directors have the same change.
func notActive(director, instance string, s spec.VRRPInstanceState, waitErr error, verify bool) (diags diag.Diagnostics) {
	const summary = "Director Is No Longer Active"
	reason := cmp.Or(s.Reason, "no reason given")
	if wait.IsTimeout(waitErr) {
		reason += "; " + waitErr.Error()
	}
	detail := fmt.Sprintf("Director %s was active in VRRP instance %q. After the change its state is %s (%s). Check with "+
		"lvs-agent status --cluster that another director has the VIPs, and revert the change if none does.",
		director, instance, cmp.Or(s.State, "unknown"), reason)

	switch {
	case s.State == spec.InstanceFault && verify:
		diags.AddError(summary, detail)
	case s.State != spec.InstanceActive:
		diags.AddWarning(summary, detail)
	}
	return diags
}
