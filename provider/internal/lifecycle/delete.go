package lifecycle

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"maps"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework-timeouts/resource/timeouts"
	"github.com/hashicorp/terraform-plugin-framework/diag"
	"github.com/hashicorp/terraform-plugin-framework/resource"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/missed"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/ownership"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/placement"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/private"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/rollout"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/vipmove"
)

// Delete deletes the object on every reachable director. A repeated destroy finishes the rest.
func (r *clusterResource[Spec, State, M]) Delete(ctx context.Context, req resource.DeleteRequest,
	resp *resource.DeleteResponse,
) {
	m := r.model()
	resp.Diagnostics.Append(req.State.Get(ctx, m)...)
	if resp.Diagnostics.HasError() || !r.ready(&resp.Diagnostics, "Delete") {
		return
	}

	defer r.warnOfUnfinishedRename(ctx, &resp.Diagnostics)

	ctx, limit, end := r.withTimeout(ctx, &resp.Diagnostics, m, "Delete", timeouts.Value.Delete)
	defer end()
	r.reportSkippedUpdates(ctx, &resp.Diagnostics)

	// Find the directors that have the object.
	o := ownership.Read(ctx, req.Private)
	targets, _ := r.cluster.Find(m.Placement().DirectorNames())
	targets = append(targets, r.renamedDirectors(ctx, m, o)...)
	r.warnOfRemovedDirectors(ctx, &resp.Diagnostics, m, nil, o)
	if !r.awaitNewDirectors(ctx, &resp.Diagnostics, targets, m.Placement()) {
		return
	}

	down := r.unreachableDirectors(ctx, targets)
	r.rejectUnplannedDelete(ctx, &resp.Diagnostics, m, targets)
	if resp.Diagnostics.HasError() {
		return
	}

	// The object has to stay while another one is yet to take its VIPs.
	r.followNames(ctx, targets, m, m.Key(), o)
	plan := private.Get(ctx, req.Private, privatePlan)
	move := r.beginMove(ctx, &resp.Diagnostics, "Delete", m, vipmove.Object{Directors: targets, Deletes: true, Plan: plan})
	defer move.End()
	if resp.Diagnostics.HasError() {
		return
	}

	removed, blocked := r.deleteEverywhere(ctx, m, targets, deletion{
		owner:   o,
		plan:    plan,
		release: len(move.Keeps) > 0,
		down:    down,
	})
	if blocked != nil {
		r.addErrors(&resp.Diagnostics, req.State.Schema.Type(), m, "Delete", removed.Errs())
		r.addUnplannedError(&resp.Diagnostics, m, blocked, "may get the traffic")
		return
	}
	r.warnOfKept(&resp.Diagnostics, m.Key(), "Was Not Deleted", removed.Values())
	r.warnOfReferrers(&resp.Diagnostics, m.Key(), m.Placement(), targets)

	// Record which directors have missed the delete.
	failed := r.skipDeletes(ctx, &resp.Diagnostics, m, o, removed.Errs())
	r.missed.Written(ctx, slices.Collect(maps.Keys(removed.Values())), r.kind.id(m.Key()))
	r.missed.CleanUp(ctx, &resp.Diagnostics, targets)
	r.addBookkeepingWarnings(&resp.Diagnostics)

	// Wait for connections that drain.
	leaving := selectDirectors(targets, func(d *cluster.Director) bool { return removed[d.Name].Err == nil })
	maps.Copy(failed, r.awaitGone(ctx, draining{key: m.Key(), owner: o, directors: targets, limit: limit}, leaving))
	r.addErrors(&resp.Diagnostics, req.State.Schema.Type(), m, "Delete", failed)
}

// deletion has what the requests of one destroy share.
type deletion struct {
	owner ownership.Owner
	// plan is the ID of the plan, or "" if it is not known.
	plan string
	// release gives up ownership, but leaves the object in service.
	release bool
	// down has the directors that get no request, with the reason.
	down map[string]error
}

// deleteEverywhere deletes the object on the directors that the plan reached, and then on the rest. Those have no plan notes,
// so they do what the first ones did. If all of the first ones fail, it stops and returns a director that is blocked by that.
func (r *clusterResource[Spec, State, M]) deleteEverywhere(ctx context.Context, m M, targets []*cluster.Director,
	del deletion,
) (removed cluster.Outcomes[spec.KeptReason], blocked *cluster.Director) {
	unplanned := unplannedDirectors(m.Placement(), targets)
	planned := selectDirectors(targets, func(d *cluster.Director) bool { return !slices.Contains(unplanned, d) })

	removed = r.deleteBackupsFirst(ctx, planned, m.Key(), del)
	responses := slices.Collect(maps.Values(removed.Values()))

	// A director that is about to take over must not lose an object that the plan may replace.
	allFailed := len(removed) > 0 && len(responses) == 0
	if allFailed && r.cluster.Verify {
		for _, d := range unplanned {
			if del.down[d.Name] == nil {
				return removed, d
			}
		}
	}

	if slices.Contains(responses, spec.KeptTransferred) {
		del.release = true
	}

	// Any notes on the remaining directors belong to other plans, whose writes they must not wait for. A new ID matches none.
	if len(responses) > 0 && del.plan != "" {
		del.plan = rand.Text()
	}

	maps.Copy(removed, r.deleteOn(ctx, unplanned, m.Key(), del))
	return removed, nil
}

// deleteBackupsFirst deletes an object on the holder of its VIPs last. A backup would otherwise take over for a moment, which
// runs its hooks and leaves its MAC address in the neighbors' caches.
func (r *clusterResource[Spec, State, M]) deleteBackupsFirst(ctx context.Context, directors []*cluster.Director, key string,
	del deletion,
) cluster.Outcomes[spec.KeptReason] {
	reachable := selectDirectors(directors, func(d *cluster.Director) bool { return del.down[d.Name] == nil })
	if r.kind.Election == nil || len(reachable) < 2 {
		return r.deleteOn(ctx, directors, key, del)
	}

	_, holders := rollout.Change[Spec]{ID: r.kind.id(key), Keep: reachable}.ByTraffic(ctx, r.kind.Election.Active)
	others := selectDirectors(directors, func(d *cluster.Director) bool { return !slices.Contains(holders, d) })

	removed := r.deleteOn(ctx, others, key, del)
	maps.Copy(removed, r.deleteOn(ctx, holders, key, del))
	return removed
}

// deleteOn deletes an object on several directors in parallel.
func (r *clusterResource[Spec, State, M]) deleteOn(ctx context.Context, directors []*cluster.Director, key string,
	del deletion,
) cluster.Outcomes[spec.KeptReason] {
	tainted := del.owner.ID == "" && del.plan != ""

	return cluster.InParallel(ctx, directors, func(ctx context.Context, d *cluster.Director) (_ spec.KeptReason, err error) {
		if err := del.down[d.Name]; err != nil {
			return "", err
		}

		owner := del.owner
		if tainted {
			owner, err = r.taintedOwner(ctx, d, key)
			if err != nil {
				return "", err
			}
		}

		return r.destroy(ctx, d, key, owner, client.DeleteOptions{Plan: del.plan, Release: del.release})
	})
}

// rejectUnplannedDelete protects a director with traffic that was unreachable during the plan. It has no plan notes, so it
// would not keep the object in service for its replacement.
func (r *clusterResource[Spec, State, M]) rejectUnplannedDelete(ctx context.Context, diags *diag.Diagnostics, m M,
	targets []*cluster.Director,
) {
	if !r.cluster.Verify {
		return
	}

	for _, d := range unplannedDirectors(m.Placement(), targets) {
		if s := r.cluster.CurrentSnapshots(ctx)[d.Name]; s != nil && missed.CarriesTraffic(s, r.kind.id(m.Key())) {
			r.addUnplannedError(diags, m, d, "has traffic")
		}
	}
}

func (r *clusterResource[Spec, State, M]) addUnplannedError(diags *diag.Diagnostics, m M, d *cluster.Director, role string) {
	diags.AddError(r.unableTo("Delete"), fmt.Sprintf("Director %s %s, but was unreachable at the last refresh, so it does "+
		"not know whether the plan replaces %s %q. The object is unchanged. Plan and apply again.", d.Name, role, r.kind.specKind(), m.Key()))
}

// unplannedDirectors returns the targets that the last refresh did not reach.
func unplannedDirectors(p *placement.Model, targets []*cluster.Director) []*cluster.Director {
	return selectDirectors(targets, func(d *cluster.Director) bool {
		status := p.StatusOn(d.Name)
		if status == nil {
			return false
		}
		return status.State == placement.Unreachable || status.State == placement.Pending
	})
}

// destroy deletes the object of a resource from a director, and returns why the director kept it.
func (r *clusterResource[Spec, State, M]) destroy(ctx context.Context, d *cluster.Director, key string, o ownership.Owner,
	options client.DeleteOptions,
) (spec.KeptReason, error) {
	options.Owner = r.actingID(ctx, d, key, o)
	options.Origin = r.cluster.Origin
	options.Verify = r.cluster.Verify

	// This instance's own ID means that Terraform planned the destroy again during the apply, and dropped the original ID.
	if options.Plan == r.cluster.PlanID() {
		options.Plan = spec.AnyPlan
	}

	response, err := r.kind.delete(ctx, d, d.KeyOf(r.kind.id(key)), options)
	if kind := r.kind.specKind(); err == nil && kind.IsReferable() {
		r.deleted.add(d.Name, kind.Named(key), response.StillUsed)
	}
	return response.Kept, err
}

// taintedOwner returns the owner to destroy a tainted resource with, since Terraform drops its private state.
func (r *clusterResource[Spec, State, M]) taintedOwner(ctx context.Context, d *cluster.Director, key string) (ownership.Owner, error) {
	s, err := d.FreshSnapshot(ctx)
	if err != nil {
		return ownership.Owner{}, err
	}

	return ownership.Owner{ID: cmp.Or(s.Ownerships.Get(r.kind.specKind(), key).Owner, rand.Text())}, nil
}
