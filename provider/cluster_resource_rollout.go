package provider

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// election describes a kind of object of which one director at a time is active.
type election[Spec, State any] struct {
	// causesSplitBrain reports whether directors with the change and directors without it would not hear each other's
	// adverts. Both sides would then have an active director.
	causesSplitBrain func(before, after map[string]Spec) bool
	// isActive reports whether a director with this state is the active one.
	isActive func(State) bool
	// maxDuration is the longest time until one of the directors has become active.
	maxDuration func(Spec) time.Duration
}

const (
	// holdMargin is added to the length of an election: the directors also need time to apply the change.
	holdMargin = 30 * time.Second
	// electionMargin is added to the length of an election for machines that are busy.
	electionMargin = 5 * time.Second
	// electionPoll is how often a director is asked whether it is active.
	electionPoll = 200 * time.Millisecond
)

// rollout writes a change to the directors that keep the object, and deletes it from those that do not. It stops at the
// first failure: a director that was not asked has no outcome.
func (r *clusterResource[Spec, State, M]) rollout(ctx context.Context, diags *diag.Diagnostics, m M, o owner,
	ready, former []*director,
) (written outcomes[Spec], removed outcomes[spec.KeptReason]) {
	order := r.kind.batches(ctx, m.key(), ready)
	if e := r.kind.election; e != nil && len(ready)+len(former) > 1 {
		before, after := r.specsBeforeAndAfter(ctx, m, ready, former)
		if e.causesSplitBrain(before, after) {
			return r.rolloutWithHold(context.WithoutCancel(ctx), diags, m, o, order, former)
		}
	}
	write := r.putTo(m, o, r.kind.updateOptions)
	if r.kind.interrupts != nil {
		order, write = r.inTurn(ctx, order, m.key(), write)
	}
	written = inBatches(ctx, order, write)
	if len(written.errs()) == 0 {
		removed = inParallel(ctx, former, r.deleteFrom(m, o))
	}
	return written, removed
}

// rolloutWithHold makes a change after which the active director and its backups do not hear each other until all have
// it. Without a hold the backups would take over as soon as they have the change.
//
// So the backups are changed first, each with a hold that keeps it from becoming active. The hold ends when the active
// director has the change and is active again. An interrupt by the user does not stop this, because half of the change
// is worse than either end. If the provider dies, the directors end the hold themselves.
func (r *clusterResource[Spec, State, M]) rolloutWithHold(ctx context.Context, diags *diag.Diagnostics, m M, o owner,
	order batches, former []*director,
) (written outcomes[Spec], removed outcomes[spec.KeptReason]) {
	backups, last := slices.Concat(order[:len(order)-1]...), order[len(order)-1]
	lasts := r.kind.election.maxDuration(m.toSpec(last[0].name))
	hold := 2*lasts + holdMargin
	active := r.kind.carryingTraffic(ctx, m.key(), last)
	written = inParallel(ctx, backups, r.putTo(m, o, client.PutOptions{Hold: hold}))
	held := slices.Sorted(maps.Keys(written.values()))
	if len(written.errs()) == 0 {
		removed = inParallel(ctx, former, r.deleteFrom(m, o))
	}
	if len(written.errs())+len(removed.errs()) == 0 {
		maps.Copy(written, inParallel(ctx, last, r.putTo(m, o, client.PutOptions{})))
	}
	if len(written.errs())+len(removed.errs()) > 0 {
		if len(held) > 0 {
			diags.AddWarning("Backups Are Held Back",
				fmt.Sprintf("%s: the change is made there, but not on the active director, whose adverts are no "+
					"longer heard there. Apply again within %s: until then they take no role, and after that they "+
					"become active beside it.", joinNames(held), hold.Round(time.Second)))
		}
		return written, removed
	}
	r.awaitActive(ctx, m.key(),
		slices.DeleteFunc(slices.Clone(last), func(d *director) bool { return !active[d.name] }), lasts+electionMargin)
	maps.Copy(written, inParallel(ctx, backups, r.putTo(m, o, client.PutOptions{})))
	return written, removed
}

// warnOfSplitBrain warns of skipped directors that will not hear those with the change.
func (r *clusterResource[Spec, State, M]) warnOfSplitBrain(diags *diag.Diagnostics, m, prior M, ready []*director,
	skipped []string,
) {
	if r.kind.election == nil {
		return
	}
	before, after := map[string]Spec{}, map[string]Spec{}
	for _, name := range skipped {
		before[name] = prior.toSpec(name)
	}
	for _, d := range ready {
		after[d.name] = m.toSpec(d.name)
	}
	if r.kind.election.causesSplitBrain(before, after) {
		diags.AddWarning("Two Directors May Be Active",
			fmt.Sprintf("%s was left out, and no longer hears the others, nor they it. If it is alive, it is active "+
				"beside them until it has the change, too.", joinNames(skipped)))
	}
}

// awaitActive waits until directors that were active are active again. If that takes longer than atMost, something else
// is wrong, and the backups have to take part.
func (r *clusterResource[Spec, State, M]) awaitActive(ctx context.Context, key string, directors []*director,
	atMost time.Duration,
) {
	ctx, cancel := context.WithTimeout(ctx, atMost)
	defer cancel()
	inParallel(ctx, directors, func(ctx context.Context, d *director) (struct{}, error) {
		for {
			object, err := r.kind.collection(d.client).Get(ctx, key)
			if err != nil || r.kind.election.isActive(object.Status) {
				return struct{}{}, err
			}
			select {
			case <-ctx.Done():
				return struct{}{}, ctx.Err()
			case <-time.After(electionPoll):
			}
		}
	})
}

// specsBeforeAndAfter returns the specs that the directors have, and those that they are to have.
func (r *clusterResource[Spec, State, M]) specsBeforeAndAfter(ctx context.Context, m M,
	ready, former []*director,
) (before, after map[string]Spec) {
	before, after = map[string]Spec{}, map[string]Spec{}
	seen := inParallel(ctx, slices.Concat(ready, former),
		func(ctx context.Context, d *director) (observation[Spec], error) {
			return r.kind.read(ctx, d, m.key())
		})
	for name, o := range seen.values() {
		if o.exists {
			before[name] = o.spec
		}
	}
	for _, d := range ready {
		after[d.name] = m.toSpec(d.name)
	}
	return before, after
}

func (r *clusterResource[Spec, State, M]) putTo(m M, o owner,
	options client.PutOptions,
) func(context.Context, *director) (Spec, error) {
	return func(ctx context.Context, d *director) (Spec, error) {
		return r.kind.put(ctx, d, m.key(), m.toSpec(d.name), r.putOptions(ctx, d, m.key(), o, options))
	}
}

func (r *clusterResource[Spec, State, M]) deleteFrom(m M, o owner) func(context.Context, *director) (spec.KeptReason, error) {
	return func(ctx context.Context, d *director) (spec.KeptReason, error) {
		return r.destroy(ctx, d, m.key(), o, client.DeleteOptions{Cascade: true, Plan: spec.AnyPlan})
	}
}

// vrrpElection describes the election of VRRP.
func vrrpElection() *election[spec.VRRPInstance, spec.VRRPInstanceStatus] {
	return &election[spec.VRRPInstance, spec.VRRPInstanceStatus]{
		causesSplitBrain: causesSplitBrain,
		isActive:         func(s spec.VRRPInstanceStatus) bool { return s.State == spec.InstanceActive },
		maxDuration: func(v spec.VRRPInstance) time.Duration {
			const slowest = 1
			return spec.ActiveDownInterval(v.Version, slowest, v.AdvertisementInterval.Std())
		},
	}
}

// causesSplitBrain reports whether a director with its new spec and another one with its old spec would not hear each
// other. An instance that moves to another interface leaves its network, so it counts as well.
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
