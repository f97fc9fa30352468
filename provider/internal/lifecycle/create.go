package lifecycle

import (
	"context"
	"crypto/rand"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework-timeouts/resource/timeouts"
	"github.com/hashicorp/terraform-plugin-framework/diag"
	"github.com/hashicorp/terraform-plugin-framework/resource"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/drift"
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

	ctx, _, end := r.withTimeout(ctx, &resp.Diagnostics, m, "Create", timeouts.Value.Create)
	defer end()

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
	written := r.createOn(ctx, ready, m, r.putTo(w, m, w.want, o, options))
	failed := written.Errs()
	succeeded := len(failed) == 0 && len(ready) > 0
	if succeeded {
		succeeded = r.awaitMove(ctx, &resp.Diagnostics, "Create", w.move)
	}
	if !succeeded {
		r.addErrors(&resp.Diagnostics, schemaType, m, "Create", failed)
		if !r.cluster.AdoptExisting {
			r.rollBack(ctx, &resp.Diagnostics, m, o, ready, failed)
		}
		return
	}

	r.addWarnings(&resp.Diagnostics, w, m, "Create")
	r.deferRelease(w, m, o, written)
	r.recordMissedWrite(ctx, m, m, o, skipped, nil)
	r.noteWritten(ctx, &resp.Diagnostics, targets, written, key)
	r.cluster.IntroduceOthers(ctx, m.Placement().DirectorNames())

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
		Put: func(ctx context.Context, d *cluster.Director, _ rollout.Step) (Spec, error) { return put(ctx, d) },
	}).Written
}

// warnOfExisting warns of a planned create of an object that directors have already, unless the plan passes it on. It is not
// an error at plan: a resource that is planned later, another configuration and a lost state all look the same to the
// provider. The apply rejects the create before it changes anything.
func (r *clusterResource[Spec, State, M]) warnOfExisting(ctx context.Context, resp *resource.ModifyPlanResponse, m M,
	directors []*cluster.Director,
) {
	id := r.kind.id(m.Key())
	var on []string
	for _, d := range directors {
		s, err := d.Snapshot(ctx)
		if err != nil {
			continue
		}

		if _, exists := r.kind.find(s, id.Key); !exists {
			continue
		}

		mayTakeOver := r.isLeftOver(ctx, directors, d, id.Key) || r.transfers.MayCreate(d, s, id)
		if !mayTakeOver {
			on = append(on, d.Name)
		}
	}

	if on != nil {
		// Terraform merges warnings of the same summary, so each object has its own.
		resp.Diagnostics.AddWarning(fmt.Sprintf("%s %s Already Exists", r.kind.Title, id.Key), fmt.Sprintf(
			"%s %q already exists on %s. Unless this plan destroys the resource that owns it, the apply fails and leaves "+
				"the object unchanged.\n\n%s",
			r.kind.specKind(), id.Key, strings.Join(slices.Sorted(slices.Values(on)), ", "), r.importBlock(id.Key)))
	}
}

// addExistsError reports an object that the directors have already, how it differs, and how to import it.
func (r *clusterResource[Spec, State, M]) addExistsError(ctx context.Context, diags *diag.Diagnostics, m M, verb string,
	taken []*cluster.Director,
) {
	ownedByAlternative := cluster.InParallel(ctx, taken, func(ctx context.Context, d *cluster.Director) (bool, error) {
		seen, err := r.kind.read(ctx, d, m.Key())
		return slices.ContainsFunc(seen.kernelDrift, func(d spec.Drift) bool { return d.Field == drift.OwnerField }), err
	}).Values()

	found := cluster.InParallel(ctx, taken, func(ctx context.Context, d *cluster.Director) (string, error) {
		object, err := r.kind.collection(d.Client).Get(ctx, m.Key())
		if err != nil {
			return "", err
		}
		if parts := drift.Diff(object.Spec, m.ToSpec(d.Name)); len(parts) > 0 {
			return strings.Join(parts, "; "), nil
		}
		return "identical to this configuration", nil
	})

	var text strings.Builder
	fmt.Fprintf(&text, "%s %q already exists, and this resource did not create it:\n", r.kind.specKind(), m.Key())
	for _, name := range slices.Sorted(maps.Keys(found)) {
		what := found[name].Value
		if err := found[name].Err; err != nil {
			what = err.Error()
		}
		fmt.Fprintf(&text, "  on %s: %s\n", name, what)
	}

	text.WriteString("\nTwo owners would undo each other's changes. ")
	if verb == "Create" {
		text.WriteString(r.importBlock(m.Key()))
		if slices.Contains(slices.Collect(maps.Values(ownedByAlternative)), true) {
			fmt.Fprintf(&text, "In the same apply, remove this configuration's %[1]s resources from the state:\n\n"+
				"removed {\n  from = %[1]s.NAME\n  lifecycle {\n    destroy = false\n  }\n}\n\n",
				r.kind.Alternative)
		}
	}
	text.WriteString("To adopt and overwrite it instead, set adopt_existing = true in the provider.")
	diags.AddError(r.unableTo(verb), text.String())
}

// importBlock returns the instructions for importing an object.
func (r *clusterResource[Spec, State, M]) importBlock(key string) string {
	return fmt.Sprintf("If no other configuration manages it, import it: add this block, with the address of this "+
		"resource, and apply again.\n\nimport {\n  to = %s.%s\n  id = %q\n}\n\n",
		r.kind.TypeName, resourceLabel(key), key)
}

// resourceLabel returns a resource name made from the key of an object.
func resourceLabel(key string) string {
	return strings.NewReplacer(".", "_", "/", "_", ":", "_", "[", "", "]", "").Replace(key)
}

// rollBack deletes what this create made, even after the user has interrupted it. An object that existed before, or has
// changed since, has another ETag and stays.
func (r *clusterResource[Spec, State, M]) rollBack(ctx context.Context, diags *diag.Diagnostics, m M, o ownership.Owner,
	tried []*cluster.Director, failed map[string]error,
) {
	// A failed precondition means that the director already had an object of this name.
	mine := selectDirectors(tried, func(d *cluster.Director) bool {
		return !client.IsStatus(failed[d.Name], http.StatusPreconditionFailed)
	})

	undone := cluster.InParallel(context.WithoutCancel(ctx), mine, func(ctx context.Context, d *cluster.Director) (spec.KeptReason, error) {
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
