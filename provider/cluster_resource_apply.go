package provider

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"time"

	"github.com/hashicorp/terraform-plugin-framework-timeouts/resource/timeouts"
	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/diag"
	"github.com/hashicorp/terraform-plugin-framework/resource"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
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
	ctx, _, end := r.withTimeout(ctx, &resp.Diagnostics, m, "Create", timeouts.Value.Create)
	defer end()
	schemaType := req.Plan.Schema.Type()
	targets, _ := r.cluster.find(m.placement().directorNames())
	key := m.key()

	// Ask all directors before any is written to.
	o := ensureOwner(ctx, &resp.Diagnostics, resp.Private)
	options := client.PutOptions{CreateOnly: !r.cluster.adoptExisting, IdempotencyKey: rand.Text(),
		Creates: fingerprintOf(ctx, req.Config)}
	ready, skipped := r.preflight(ctx, &resp.Diagnostics, schemaType, m, "Create", targets,
		func(d *director) client.PutOptions { return r.putOptions(ctx, d, key, o, options) })
	if resp.Diagnostics.HasError() {
		return
	}

	// Write to all of them, and undo it if one fails.
	written := inParallel(ctx, ready, r.putTo(m, o, options))
	if failed := written.errs(); len(failed) > 0 || len(ready) == 0 {
		r.addErrors(&resp.Diagnostics, schemaType, m, "Create", failed)
		if !r.cluster.adoptExisting {
			r.rollBack(ctx, &resp.Diagnostics, m, o, ready, failed)
		}
		return
	}

	// Store what the directors have answered.
	r.setWritten(m, written.values(), skipped)
	resp.Diagnostics.Append(resp.State.Set(ctx, m)...)
	r.setIdentity(ctx, &resp.Diagnostics, resp.Identity, m.key())
}

// rollBack deletes what this create made, also after the user has interrupted it. An object that was there before, or
// has changed since, has another ETag and stays.
func (r *clusterResource[Spec, State, M]) rollBack(ctx context.Context, diags *diag.Diagnostics, m M, o owner,
	tried []*director, failed map[string]error,
) {
	mine := slices.DeleteFunc(slices.Clone(tried), func(d *director) bool {
		return client.IsStatus(failed[d.name], http.StatusPreconditionFailed)
	})
	undone := inParallel(context.WithoutCancel(ctx), mine, func(ctx context.Context, d *director) (spec.KeptReason, error) {
		return r.kind.delete(ctx, d, m.key(),
			client.DeleteOptions{IfMatch: spec.ETag(m.toSpec(d.name)), Owner: o.id, Undo: true})
	})
	for _, name := range slices.Sorted(maps.Keys(undone.errs())) {
		diags.AddError(r.unableTo("Undo")+" Creation",
			fmt.Sprintf("it may have been left on director %s: delete or import it there (%v)", name, undone[name].err))
	}
}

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
	r.setIdentity(ctx, &resp.Diagnostics, resp.Identity, m.key())
	copyWriteOnly(m, config)
	ctx, _, end := r.withTimeout(ctx, &resp.Diagnostics, m, "Update", timeouts.Value.Update)
	defer end()

	// Find the directors that had the object, and those that are to have it.
	schemaType := req.Plan.Schema.Type()
	names, before := m.placement().directorNames(), prior.placement().directorNames()
	targets, _ := r.cluster.find(names)
	o := ensureOwner(ctx, &resp.Diagnostics, resp.Private)
	for _, d := range r.renamedDirectors(ctx, prior, o) {
		before = append(before, d.name)
	}
	r.followNames(ctx, targets, m, prior.key(), o)
	planned := m.ignorable().get()
	ignores := r.keepIgnored(ctx, m, targets)

	// Ask all directors before any is written to.
	ready, skipped := r.preflight(ctx, &resp.Diagnostics, schemaType, m, "Update", targets,
		func(d *director) client.PutOptions {
			// The object is new to this director, so one of that name belongs to somebody else.
			if !slices.Contains(before, d.name) && !r.cluster.adoptExisting {
				return r.putOptions(ctx, d, m.key(), o, client.PutOptions{CreateOnly: true})
			}
			return r.putOptions(ctx, d, m.key(), o, r.kind.updateOptions)
		})
	if resp.Diagnostics.HasError() {
		return
	}

	// Write to the directors in their order, and delete the object where it is no longer wanted.
	former, _ := r.cluster.find(without(before, names))
	r.followNames(ctx, former, m, prior.key(), o)
	result := r.rollOut(ctx, m, prior, o, ready, former, skipped)
	resp.Diagnostics.Append(result.warnings...)
	written, removed := result.written, result.removed
	failed := written.errs()
	r.addErrors(&resp.Diagnostics, schemaType, m, "Update", failed)
	if len(failed) > 0 && len(written.values()) == 0 {
		return // the state stays as it was
	}
	r.warnOfKept(&resp.Diagnostics, m.key(), "Was Not Deleted", removed.values())
	remain := r.warnOfUnreachable(&resp.Diagnostics, removed.errs(), "it stays there")
	r.addErrors(&resp.Diagnostics, schemaType, m, "Update", remain)

	// Record how far the change went: the next apply finishes it.
	statuses := r.setWritten(m, written.values(), skipped)
	for _, d := range ready {
		if _, done := statuses[d.name]; !done {
			statuses[d.name] = r.statusAfterFailure(ctx, d, m) // it failed, or was not asked because another one had
		}
	}
	for _, d := range former {
		if _, bad := remain[d.name]; bad || !removed.has(d.name) {
			statuses[d.name] = prior.placement().statusOn(d.name)
			names = append(names, d.name)
		}
	}
	if len(written.values()) == len(names) {
		o = owner{id: o.id} // every director knows the resource by its own ID and key
	} else if prior.key() != m.key() {
		o.formerKey = prior.key()
	}
	o.save(ctx, &resp.Diagnostics, resp.Private)
	m.placement().setDirectors(names)
	m.placement().setStatuses(statuses)
	if ignores {
		m.ignorable().set(planned)
	} else {
		m.ignorable().forgetApplied(ctx, &resp.Diagnostics, resp.Private)
	}
	resp.Diagnostics.Append(resp.State.Set(ctx, m)...)
}

// Delete deletes the object on every director that answers. A repeated destroy finishes the rest.
func (r *clusterResource[Spec, State, M]) Delete(ctx context.Context, req resource.DeleteRequest,
	resp *resource.DeleteResponse,
) {
	m := r.model()
	resp.Diagnostics.Append(req.State.Get(ctx, m)...)
	if resp.Diagnostics.HasError() || !r.ready(&resp.Diagnostics, "Delete") {
		return
	}
	ctx, limit, end := r.withTimeout(ctx, &resp.Diagnostics, m, "Delete", timeouts.Value.Delete)
	defer end()

	// Find the directors that have the object.
	o, plan := readOwner(ctx, req.Private), readPrivate(ctx, req.Private, privatePlan)
	recreated := readPrivate(ctx, req.Private, privateCreates) == m.key()
	targets, _ := r.cluster.find(m.placement().directorNames())
	targets = append(targets, r.renamedDirectors(ctx, m, o)...)
	r.warnOfRemovedDirectors(ctx, &resp.Diagnostics, m, nil, o)

	// Delete it on all that answer.
	down := r.unreachableDirectors(ctx, targets)
	r.followNames(ctx, targets, m, m.key(), o)
	removed := inParallel(ctx, targets, func(ctx context.Context, d *director) (spec.KeptReason, error) {
		o, err := o, down[d.name]
		if err == nil && o.id == "" && plan != "" {
			o, err = r.taintedOwner(ctx, d, m.key(), plan, recreated)
		}
		if err != nil {
			return "", err
		}
		return r.destroy(ctx, d, m.key(), o, client.DeleteOptions{Plan: plan})
	})
	r.warnOfKept(&resp.Diagnostics, m.key(), "Was Not Deleted", removed.values())
	failed := r.warnOfUnreachable(&resp.Diagnostics, removed.errs(), "it stays there")

	// Wait for connections that drain.
	leaving := slices.DeleteFunc(slices.Clone(targets), func(d *director) bool { return removed[d.name].err != nil })
	maps.Copy(failed, r.awaitGone(ctx, m, leaving, limit))
	r.addErrors(&resp.Diagnostics, req.State.Schema.Type(), m, "Delete", failed)
}

// awaitGone waits until a deleted object is gone from the directors, or serves again for another resource, and returns
// the failures. The context ends the wait; limit is for the message.
func (r *clusterResource[Spec, State, M]) awaitGone(ctx context.Context, m M, directors []*director,
	limit time.Duration,
) map[string]error {
	if r.kind.drains == nil {
		return nil
	}
	return inParallel(ctx, directors, func(ctx context.Context, d *director) (struct{}, error) {
		return struct{}{}, r.kind.awaitGone(ctx, d, m.key(), limit)
	}).errs()
}

// preflight asks all directors by a dry run whether they accept the change, before any is written to. It returns those
// that do, and the names of unreachable ones that the plan allows to skip.
func (r *clusterResource[Spec, State, M]) preflight(ctx context.Context, diags *diag.Diagnostics, schemaType attr.Type,
	m M,
	verb string,
	targets []*director, options func(*director) client.PutOptions,
) (ready []*director, skipped []string) {
	key := m.key()
	down := r.unreachableDirectors(ctx, targets)
	asked := inParallel(ctx, targets, func(ctx context.Context, d *director) (struct{}, error) {
		if err := down[d.name]; err != nil {
			return struct{}{}, err
		}
		o := options(d)
		o.DryRun = true
		if err := r.kind.checkRename(ctx, d, key, o); err != nil {
			return struct{}{}, err
		}
		object, err := r.kind.collection(d.client).Put(ctx, d.keyOf(r.kind.id(key)), m.toSpec(d.name), o)
		if err == nil && len(object.Unresolved) > 0 {
			err = refusal(d.name, http.StatusUnprocessableEntity, object.Unresolved)
		}
		return struct{}{}, err
	})
	failed := map[string]error{}
	var taken []*director
	for _, d := range targets {
		switch err := asked[d.name].err; {
		case err == nil:
			ready = append(ready, d)
		case client.IsUnreachable(err) && r.cluster.onUnreachable == unreachableIsWarning &&
			m.placement().statusUnknown(d.name):
			diags.AddWarning("Director Unreachable",
				fmt.Sprintf("director %s was left out: %s", d.name, unreachableText(err)))
			skipped = append(skipped, d.name)
		case client.IsStatus(err, http.StatusPreconditionFailed):
			taken = append(taken, d)
		default:
			failed[d.name] = err
		}
	}
	r.addErrors(diags, schemaType, m, verb, failed)
	if len(taken) > 0 {
		r.addExistsError(ctx, diags, m, verb, taken)
	}
	if len(ready) == 0 && !diags.HasError() {
		diags.AddError(r.unableTo(verb), "no director of this object answers, so nothing was changed")
	}
	return ready, skipped
}

// setWritten sets the model from the directors' answers, and returns the status of the object on each.
func (r *clusterResource[Spec, State, M]) setWritten(m M, written map[string]Spec,
	skipped []string,
) map[string]*directorStatus {
	if len(written) > 0 {
		m.fromSpecs(written)
	}
	statuses := map[string]*directorStatus{}
	for name := range written {
		statuses[name] = &directorStatus{state: inSync}
	}
	for _, name := range skipped {
		statuses[name] = &directorStatus{state: notApplied}
	}
	m.placement().setStatuses(statuses)
	return statuses
}

// statusAfterFailure reads how the object is on a director that failed to change it.
func (r *clusterResource[Spec, State, M]) statusAfterFailure(ctx context.Context, d *director, m M) *directorStatus {
	key := d.keyOf(r.kind.id(m.key()))
	object, err := r.kind.collection(d.client).Get(context.WithoutCancel(ctx), key)
	switch {
	case client.IsStatus(err, http.StatusNotFound):
		return &directorStatus{state: missing}
	case err != nil:
		return &directorStatus{state: unreachable}
	}
	text := describeDrift(object.Spec, m.toSpec(d.name), r.nameDrift(key, m.key()))
	return &directorStatus{state: drifted, drift: cmp.Or(text, "stored, but not applied")}
}

// warnOfUnreachable turns failures of unreachable directors into warnings where on_unreachable says so, and returns the
// others.
func (r *clusterResource[Spec, State, M]) warnOfUnreachable(diags *diag.Diagnostics, failed map[string]error,
	consequence string,
) map[string]error {
	if r.cluster.onUnreachable != unreachableIsWarning {
		return failed
	}
	hard := map[string]error{}
	for _, name := range slices.Sorted(maps.Keys(failed)) {
		if !client.IsUnreachable(failed[name]) {
			hard[name] = failed[name]
			continue
		}
		diags.AddWarning("Director Unreachable",
			fmt.Sprintf("director %s: %s, because there is %s", name, consequence, unreachableText(failed[name])))
	}
	return hard
}
