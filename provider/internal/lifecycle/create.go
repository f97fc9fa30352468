package lifecycle

import (
	"context"
	"crypto/rand"
	"fmt"
	"maps"
	"net/http"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework-timeouts/resource/timeouts"
	"github.com/hashicorp/terraform-plugin-framework/diag"
	"github.com/hashicorp/terraform-plugin-framework/resource"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/diagnostic"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/ownership"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/placement"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/rollout"
)

// Create makes the object on all directors or on none. An error with a state would taint the resource, and the next
// apply would destroy the object on the directors that have it.
func (r *clusterResource[Spec, State, M]) Create(ctx context.Context, req resource.CreateRequest,
	resp *resource.CreateResponse,
) {
	m, config := r.model(), r.model()
	resp.Diagnostics.Append(req.Plan.Get(ctx, m)...)
	resp.Diagnostics.Append(req.Config.Get(ctx, config)...)
	if resp.Diagnostics.HasError() || !r.ready(&resp.Diagnostics, "Create") {
		return
	}
	copyWriteOnly(m, config)

	defer r.warnOfUnfinishedRename(ctx, &resp.Diagnostics)

	ctx, _, end := r.withTimeout(ctx, &resp.Diagnostics, m, "Create", timeouts.Value.Create)
	defer end()
	r.reportSkippedUpdates(ctx, &resp.Diagnostics)

	schemaType := req.Plan.Schema.Type()
	targets, _ := r.cluster.Find(m.Placement().DirectorNames())
	if !r.awaitNewDirectors(ctx, &resp.Diagnostics, targets, &placement.Model{}) {
		return
	}

	key := m.Key()
	w := r.beginWrite(ctx, &resp.Diagnostics, "Create", m, targets)
	defer w.move.End()
	if resp.Diagnostics.HasError() {
		return
	}

	// Check all directors before writing to any.
	o := ownership.Ensure(ctx, &resp.Diagnostics, resp.Private)
	options := client.PutOptions{
		CreateOnly:     !r.cluster.AdoptExisting,
		IdempotencyKey: rand.Text(),
		Creates:        ownership.FingerprintOf(ctx, req.Config),
	}
	optionsFor := func(d *cluster.Director) client.PutOptions { return r.putOptions(ctx, d, key, o, options) }
	ready, skipped := r.preflight(ctx, &resp.Diagnostics, schemaType, w, m, r.model().Placement(), "Create", targets, optionsFor)
	if resp.Diagnostics.HasError() {
		return
	}

	// Write to all of them, and undo it if one fails.
	adopted := r.adoptedOn(ctx, ready, key)
	written := r.createOn(ctx, ready, m, r.putTo(w, m, w.want, o, options))
	failed := written.Errs()
	succeeded := len(failed) == 0 && len(ready) > 0
	if succeeded {
		succeeded = r.awaitMove(ctx, &resp.Diagnostics, "Create", w.move)
	}
	if !succeeded {
		r.addErrors(&resp.Diagnostics, schemaType, m, "Create", failed)

		created := selectDirectors(ready, func(d *cluster.Director) bool { return !slices.Contains(adopted, d.Name) })
		r.rollBack(ctx, &resp.Diagnostics, m, o, created, failed)
		r.warnOfAdopted(&resp.Diagnostics, key, adopted)
		return
	}

	r.addWarnings(&resp.Diagnostics, w, m, "Create")
	r.deferRelease(w, m, o, written)
	r.recordMissedWrite(ctx, m, m, o, skipped, nil)
	r.noteWritten(ctx, &resp.Diagnostics, targets, written, key)
	r.cluster.IntroduceOthers(ctx, m.Placement().DirectorNames())
	r.reportChecks(ctx, &resp.Diagnostics, w, key, ready)
	r.warnOfNoHolder(ctx, &resp.Diagnostics, w, m, ready)

	// Store the directors' responses.
	r.setWritten(m, written.Values(), skipped)
	resp.Diagnostics.Append(resp.State.Set(ctx, m)...)
	r.setIdentity(ctx, &resp.Diagnostics, resp.Identity, m.Key())
}

// createOn writes a new object to the directors, in parallel unless its kind orders them.
func (r *clusterResource[Spec, State, M]) createOn(ctx context.Context, directors []*cluster.Director, m M,
	put func(context.Context, *cluster.Director) (Spec, error),
) cluster.Outcomes[Spec] {
	if r.kind.Creation == nil {
		return cluster.InParallel(ctx, directors, put)
	}

	plan := r.kind.Creation(ctx, rollout.Change[Spec]{Cluster: r.cluster, ID: r.kind.id(m.Key()), Keep: directors, Want: m.ToSpec})
	return rollout.Run(ctx, plan, rollout.Writer[Spec]{
		Put:      func(ctx context.Context, d *cluster.Director, _ rollout.Step) (Spec, error) { return put(ctx, d) },
		Writable: testDisk,
	}).Written
}

// adoptedOn returns the directors on which a create with adopt_existing is about to overwrite an object. Such a write has
// no precondition, so its response does not show that.
func (r *clusterResource[Spec, State, M]) adoptedOn(ctx context.Context, directors []*cluster.Director, key string) (names []string) {
	if !r.cluster.AdoptExisting {
		return nil
	}

	for _, d := range directors {
		if r.kind.mayExist(ctx, d, key) {
			names = append(names, d.Name)
		}
	}

	slices.Sort(names)
	return names
}

// warnOfAdopted reports the directors on which a failed create leaves an object that existed before.
func (r *clusterResource[Spec, State, M]) warnOfAdopted(diags *diag.Diagnostics, key string, directors []string) {
	if len(directors) == 0 {
		return
	}

	diags.AddWarning(fmt.Sprintf("%s %s Was Not Adopted", r.kind.Title, key), fmt.Sprintf("%s %q existed before on %s, so it stays "+
		"there, and may already have this configuration. It is not in the state. Fix the error and apply again with adopt_existing.",
		r.kind.specKind(), key, diagnostic.JoinNames(directors)))
}

// rollBack deletes what this create made, even after the user has interrupted it. A director keeps an object that the create
// has taken over, or that has changed since.
func (r *clusterResource[Spec, State, M]) rollBack(ctx context.Context, diags *diag.Diagnostics, m M, o ownership.Owner,
	tried []*cluster.Director, failed map[string]error,
) {
	// A failed precondition means that the director already had an object of this name.
	mine := selectDirectors(tried, func(d *cluster.Director) bool {
		return !client.IsStatus(failed[d.Name], http.StatusPreconditionFailed)
	})

	undone := cluster.InParallel(context.WithoutCancel(ctx), mine, func(ctx context.Context, d *cluster.Director) (client.Deletion, error) {
		return r.kind.delete(ctx, d, m.Key(), client.DeleteOptions{
			IfMatch: spec.ETag(m.ToSpec(d.Name)),
			Owner:   o.ID,
			Undo:    true,
			Verify:  r.cluster.Verify,
			Origin:  r.cluster.Origin,
		})
	})

	for _, name := range slices.Sorted(maps.Keys(undone.Errs())) {
		diags.AddError(r.unableTo("Undo")+" Creation",
			fmt.Sprintf("the object may remain on director %s: delete or import it (%v)", name, undone[name].Err))
	}
}
