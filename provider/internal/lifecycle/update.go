package lifecycle

import (
	"cmp"
	"context"
	"net/http"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework-timeouts/resource/timeouts"
	"github.com/hashicorp/terraform-plugin-framework/resource"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/sets"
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

	defer r.warnOfUnfinishedRename(ctx, &resp.Diagnostics)

	ctx, _, end := r.withTimeout(ctx, &resp.Diagnostics, m, "Update", timeouts.Value.Update)
	defer end()
	r.reportSkippedUpdates(ctx, &resp.Diagnostics)

	// Find the directors that had the object, and those that are to have it.
	schemaType := req.Plan.Schema.Type()
	names := m.Placement().DirectorNames()
	before := prior.Placement().DirectorNames()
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
	optionsFor := func(d *cluster.Director) client.PutOptions {
		// If the object is new to this director, one of that name has another owner.
		if !slices.Contains(before, d.Name) && !r.cluster.AdoptExisting {
			return r.putOptions(ctx, d, m.Key(), o, client.PutOptions{CreateOnly: true})
		}
		return r.putOptions(ctx, d, m.Key(), o, r.kind.UpdateOptions)
	}
	ready, skipped := r.preflight(ctx, &resp.Diagnostics, schemaType, w, m, prior.Placement(), "Update", targets, optionsFor)
	if resp.Diagnostics.HasError() {
		return
	}

	// Write to the directors in their order, and delete the object where it is no longer wanted.
	former, _ := r.cluster.Find(sets.Difference(before, names))
	r.followNames(ctx, former, m, prior.Key(), o)
	result := r.rollOut(ctx, w, m, prior, o, ready, former, skipped)
	written, removed := result.Written, result.Removed
	failed := written.Errs()

	resp.Diagnostics.Append(result.Warnings...)
	r.addWarnings(&resp.Diagnostics, w, m, "Update")
	r.addErrors(&resp.Diagnostics, schemaType, m, "Update", failed)

	// If no director has the change, the state stays as it was.
	if len(failed) > 0 && len(written.Values()) == 0 {
		return
	}

	if len(failed) == 0 {
		r.awaitMove(ctx, &resp.Diagnostics, "Update", w.move)
	}
	r.deferRelease(w, m, o, written)
	r.warnOfKept(&resp.Diagnostics, m.Key(), "Was Not Deleted", removed.Values())
	r.warnOfReferrers(&resp.Diagnostics, m.Key(), prior.Placement(), former)

	// Record which directors have missed the change.
	r.recordMissedWrite(ctx, m, prior, o, skipped, before)
	r.noteWritten(ctx, &resp.Diagnostics, targets, written, m.Key(), prior.Key(), o.FormerKey)
	r.cluster.IntroduceOthers(ctx, names)
	remain := r.skipDeletes(ctx, &resp.Diagnostics, prior, o, removed.Errs())
	r.addErrors(&resp.Diagnostics, schemaType, m, "Update", remain)
	r.reportChecks(ctx, &resp.Diagnostics, w, m.Key(), ready)
	r.warnOfNoHolder(ctx, &resp.Diagnostics, w, m, ready)
	r.warnAfterUpdate(ctx, &resp.Diagnostics, m, ready)

	// Record how far the change went: the next apply finishes it.
	complete := r.setProgress(ctx, m, prior, progress[Spec]{
		Result:        result,
		ready:         ready,
		former:        former,
		skipped:       skipped,
		failedDeletes: remain,
	})

	// Once every director knows the resource by its own ID and key, it needs no others.
	if complete {
		o = ownership.Owner{ID: o.ID}
	} else if prior.Key() != m.Key() {
		o.FormerKey = prior.Key()
	}
	o.Save(ctx, &resp.Diagnostics, resp.Private)

	// Terraform requires the planned value in the state, even if each director has kept its own.
	if ignores {
		m.Ignorable().set(planned)
	} else {
		m.Ignorable().forgetApplied(ctx, &resp.Diagnostics, resp.Private)
	}
	resp.Diagnostics.Append(resp.State.Set(ctx, m)...)
}

// progress is how far an update got.
type progress[Spec any] struct {
	rollout.Result[Spec]
	// ready are the directors that were to get the change, and former those that were to lose the object.
	ready, former []*cluster.Director
	skipped       []string
	// failedDeletes has the failures on former directors that on_unreachable does not allow.
	failedDeletes map[string]error
}

// setProgress sets the model to the result of an update, and reports whether all of its directors have the change.
func (r *clusterResource[Spec, State, M]) setProgress(ctx context.Context, m, prior M, p progress[Spec]) (complete bool) {
	names := m.Placement().DirectorNames()
	written := p.Written.Values()
	statuses := r.setWritten(m, written, p.skipped)

	// A director without a status has failed, or lacks the change because another one has.
	for _, d := range p.ready {
		if _, done := statuses[d.Name]; !done {
			statuses[d.Name] = r.statusAfterFailure(ctx, d, m)
		}
	}

	// A former director that still has the object stays in the state, so that the next apply deletes it there.
	for _, d := range p.former {
		if _, failed := p.failedDeletes[d.Name]; failed || !p.Removed.Has(d.Name) {
			statuses[d.Name] = prior.Placement().StatusOn(d.Name)
			names = append(names, d.Name)
		}
	}

	m.Placement().SetDirectors(names)
	m.Placement().SetStatuses(statuses)
	return len(written) == len(names)
}

// rollOut writes a change to the directors that keep the object and deletes it from the former ones, following its kind's
// strategy. skipped are the unreachable directors that keep the prior spec.
func (r *clusterResource[Spec, State, M]) rollOut(ctx context.Context, w *write[Spec], m, prior M, o ownership.Owner,
	keep, former []*cluster.Director, skipped []string,
) rollout.Result[Spec] {
	// A delete that fails on an unreachable director would stop the rollout halfway, so it is only reported afterward.
	down := r.unreachableDirectors(ctx, former)
	drop := selectDirectors(former, func(d *cluster.Director) bool { return down[d.Name] == nil })

	change := rollout.Change[Spec]{
		Cluster: r.cluster,
		ID:      r.kind.id(m.Key()),
		Keep:    keep,
		Drop:    drop,
		Want:    w.want,
		Skipped: map[string]Spec{},
		Current: func(ctx context.Context) map[string]Spec {
			return r.kind.readAll(ctx, slices.Concat(keep, drop), m.Key())
		},
	}

	// An Interim is an index into this list, so its zero value selects the planned specs.
	interims := []func(director string) Spec{w.want}
	change.Interim = func(specs map[string]Spec) rollout.Interim {
		interims = append(interims, func(director string) Spec { return specs[director] })
		return rollout.Interim(len(interims) - 1)
	}

	for _, name := range skipped {
		change.Skipped[name] = prior.ToSpec(name)
	}

	result := rollout.Run(ctx, r.kind.Rollout(ctx, change), rollout.Writer[Spec]{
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
		Writable: testDisk,
	})

	for name, err := range down {
		result.Removed[name] = cluster.Outcome[spec.KeptReason]{Err: err}
	}
	return result
}

func testDisk(ctx context.Context, d *cluster.Director) error { return d.Client.Writable(ctx) }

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
