package lifecycle

import (
	"cmp"
	"context"
	"net/http"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework-timeouts/resource/timeouts"
	"github.com/hashicorp/terraform-plugin-framework/resource"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/drift"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/ownership"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/placement"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/rollout"
)

// Update changes the object on every director, and the state records which of them have the change.
func (r *clusterResource[Spec, State, M]) Update(ctx context.Context, req resource.UpdateRequest,
	resp *resource.UpdateResponse,
) {
	m, config, prior := r.model(), r.model(), r.model()
	resp.Diagnostics.Append(req.Plan.Get(ctx, m)...)
	resp.Diagnostics.Append(req.Config.Get(ctx, config)...)
	resp.Diagnostics.Append(req.State.Get(ctx, prior)...)
	if resp.Diagnostics.HasError() || !r.ready(&resp.Diagnostics, "Update") {
		return
	}
	r.setIdentity(ctx, &resp.Diagnostics, resp.Identity, m.Key())
	copyWriteOnly(m, config)
	ctx, _, end := r.withTimeout(ctx, &resp.Diagnostics, m, "Update", timeouts.Value.Update)
	defer end()

	// Find the directors that had the object, and those that are to have it.
	schemaType := req.Plan.Schema.Type()
	names, before := m.Placement().DirectorNames(), prior.Placement().DirectorNames()
	targets, _ := r.cluster.Find(names)
	if !r.awaitNewDirectors(ctx, &resp.Diagnostics, targets, prior.Placement()) {
		return
	}
	o := ownership.Ensure(ctx, &resp.Diagnostics, resp.Private)
	for _, d := range r.renamedDirectors(ctx, prior, o) {
		before = append(before, d.Name)
	}
	r.followNames(ctx, targets, m, prior.Key(), o)
	planned := m.Ignorable().get()
	ignores := r.keepIgnored(ctx, m, targets)
	w := r.beginWrite(ctx, &resp.Diagnostics, "Update", m, targets)
	defer w.move.End()
	if resp.Diagnostics.HasError() {
		return
	}

	// Check all directors before writing to any.
	ready, skipped := r.preflight(ctx, &resp.Diagnostics, schemaType, w, m, prior.Placement(), "Update", targets,
		func(d *cluster.Director) client.PutOptions {
			// The object is new to this director, so one of that name has another owner.
			if !slices.Contains(before, d.Name) && !r.cluster.AdoptExisting {
				return r.putOptions(ctx, d, m.Key(), o, client.PutOptions{CreateOnly: true})
			}
			return r.putOptions(ctx, d, m.Key(), o, r.kind.UpdateOptions)
		})
	if resp.Diagnostics.HasError() {
		return
	}

	// Write to the directors in their order, and delete the object where it is no longer wanted.
	former, _ := r.cluster.Find(cluster.Without(before, names))
	r.followNames(ctx, former, m, prior.Key(), o)
	down := r.unreachableDirectors(ctx, former) // a delete that fails there would stop the rollout halfway
	drop := slices.DeleteFunc(slices.Clone(former), func(d *cluster.Director) bool { return down[d.Name] != nil })
	result := r.rollOut(ctx, w, m, prior, o, ready, drop, skipped)
	for name, err := range down {
		result.Removed[name] = cluster.Outcome[spec.KeptReason]{Err: err}
	}
	resp.Diagnostics.Append(result.Warnings...)
	r.addWarnings(&resp.Diagnostics, w, m, true)
	written, removed := result.Written, result.Removed
	failed := written.Errs()
	r.addErrors(&resp.Diagnostics, schemaType, m, "Update", failed)
	if len(failed) > 0 && len(written.Values()) == 0 {
		return // the state stays as it was
	}
	if len(failed) == 0 {
		r.awaitMove(ctx, &resp.Diagnostics, "Update", w.move)
	}
	r.deferRelease(w, m, o, written)
	r.warnOfKept(&resp.Diagnostics, m.Key(), "Was Not Deleted", removed.Values())
	r.recordMissedWrite(ctx, m, prior, o, skipped, before)
	r.noteWritten(ctx, &resp.Diagnostics, targets, written, m.Key(), prior.Key(), o.FormerKey)
	r.cluster.IntroduceOthers(ctx, names)
	remain := r.skipDeletes(ctx, &resp.Diagnostics, prior, o, removed.Errs())
	r.addErrors(&resp.Diagnostics, schemaType, m, "Update", remain)

	// Record how far the change went: the next apply finishes it.
	statuses := r.setWritten(m, written.Values(), skipped)
	for _, d := range ready {
		if _, done := statuses[d.Name]; !done {
			statuses[d.Name] = r.statusAfterFailure(ctx, d, m) // it failed, or was skipped after another failure
		}
	}
	for _, d := range former {
		if _, bad := remain[d.Name]; bad || !removed.Has(d.Name) {
			statuses[d.Name] = prior.Placement().StatusOn(d.Name)
			names = append(names, d.Name)
		}
	}
	if len(written.Values()) == len(names) {
		o = ownership.Owner{ID: o.ID} // every director knows the resource by its own ID and key
	} else if prior.Key() != m.Key() {
		o.FormerKey = prior.Key()
	}
	o.Save(ctx, &resp.Diagnostics, resp.Private)
	m.Placement().SetDirectors(names)
	m.Placement().SetStatuses(statuses)
	if ignores {
		m.Ignorable().set(planned)
	} else {
		m.Ignorable().forgetApplied(ctx, &resp.Diagnostics, resp.Private)
	}
	resp.Diagnostics.Append(resp.State.Set(ctx, m)...)
}

// rollOut writes a change to the directors that keep the object and deletes it from the former ones, following its kind's
// strategy. skipped are the unreachable directors that keep the prior spec.
func (r *clusterResource[Spec, State, M]) rollOut(ctx context.Context, w *write[Spec], m, prior M, o ownership.Owner, keep, former []*cluster.Director,
	skipped []string,
) rollout.Result[Spec] {
	change := rollout.Change[Spec]{
		Cluster: r.cluster, ID: r.kind.id(m.Key()), Keep: keep, Drop: former, Want: w.want, Skipped: map[string]Spec{},
		Current: func(ctx context.Context) map[string]Spec {
			return r.kind.readAll(ctx, slices.Concat(keep, former), m.Key())
		},
	}
	interims := []func(director string) Spec{w.want}
	change.Interim = func(specs map[string]Spec) rollout.Interim {
		interims = append(interims, func(director string) Spec { return specs[director] })
		return rollout.Interim(len(interims) - 1)
	}
	for _, name := range skipped {
		change.Skipped[name] = prior.ToSpec(name)
	}
	return rollout.Run(ctx, r.kind.Rollout(ctx, change), rollout.Writer[Spec]{
		Put: func(ctx context.Context, d *cluster.Director, step rollout.Step) (Spec, error) {
			options := r.kind.UpdateOptions
			options.Hold = step.Hold
			return r.putTo(w, m, interims[step.Interim], o, options)(ctx, d)
		},
		Delete: func(ctx context.Context, d *cluster.Director) (spec.KeptReason, error) {
			return r.destroy(ctx, d, m.Key(), o, client.DeleteOptions{Cascade: true, Plan: spec.AnyPlan})
		},
		Undo: func(ctx context.Context, d *cluster.Director) error {
			return r.kind.undo(ctx, d, m.Key(), r.cluster.Origin)
		},
		Writable: func(ctx context.Context, d *cluster.Director) error { return d.Client.Writable(ctx) },
	})
}

// statusAfterFailure reads the object's status on a director that failed to change it.
func (r *clusterResource[Spec, State, M]) statusAfterFailure(ctx context.Context, d *cluster.Director, m M) *placement.Status {
	key := d.KeyOf(r.kind.id(m.Key()))
	object, err := r.kind.collection(d.Client).Get(context.WithoutCancel(ctx), key)
	switch {
	case client.IsStatus(err, http.StatusNotFound):
		return &placement.Status{State: placement.Missing}
	case err != nil:
		return &placement.Status{State: placement.Unreachable}
	}
	text := drift.Describe(object.Spec, m.ToSpec(d.Name), r.nameDrift(key, m.Key()))
	return &placement.Status{State: placement.Drifted, Drift: cmp.Or(text, "stored, but not applied")}
}
