package lifecycle

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/hashicorp/terraform-plugin-framework/diag"
	"github.com/hashicorp/terraform-plugin-framework/path"
	"github.com/hashicorp/terraform-plugin-framework/resource"

	"github.com/lvs-director/terraform-provider-lvs/internal/sets"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/diagnostic"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/ownership"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/placement"
)

// This file reports references to deleted objects: docs/decisions/ownership.md.

// targetsOf returns the objects that a spec refers to.
func targetsOf[Spec any](v Spec) []spec.Subject {
	if referrer, refers := any(&v).(spec.Referrer); refers {
		return referrer.Targets()
	}
	return nil
}

// planReferences records the references that a planned object has and gives up, and warns of those whose target the plan
// deletes. It may wait for other resources.
func (r *clusterResource[Spec, State, M]) planReferences(ctx context.Context, resp *resource.ModifyPlanResponse, p *planning[M]) {
	if r.cluster.HasWritten() || resp.Diagnostics.HasError() {
		return
	}

	var all []spec.Subject
	for _, d := range p.targets {
		targets := targetsOf(p.plan.ToSpec(d.Name))
		r.impact.AddReferences(d.Name, r.kind.specKind().Named(p.plan.Key()), targets)
		all = append(all, targets...)

		// Terraform plans the new object of a replacement again, as a create.
		if !p.replaces {
			r.noteDroppedReferences(ctx, resp, p.plan, d, targets)
		}
	}

	if p.replaces {
		r.planLeavingReferences(ctx, resp, p.prior, p.before.DirectorNames())
	} else if p.existed {
		r.planLeavingReferences(ctx, resp, p.prior, sets.Difference(p.before.DirectorNames(), p.names))
	}

	if !p.repeated {
		resp.Diagnostics.Append(r.impact.CheckReferences(ctx, all)...)
	}
}

// planLeavingReferences is planReferences for an object that leaves these directors.
func (r *clusterResource[Spec, State, M]) planLeavingReferences(ctx context.Context, resp *resource.ModifyPlanResponse, m M,
	names []string,
) {
	if resp.Diagnostics.HasError() {
		return
	}

	directors, _ := r.cluster.Find(names)
	for _, d := range directors {
		r.noteDroppedReferences(ctx, resp, m, d, nil)
	}

	resp.Diagnostics.Append(r.impact.CheckReferences(ctx, []spec.Subject{r.kind.specKind().Named(m.Key())})...)
}

// noteDroppedReferences leaves a note for each stored reference of an object that is not among the remaining ones. The
// director then raises no alarm if the apply deletes its target first.
func (r *clusterResource[Spec, State, M]) noteDroppedReferences(ctx context.Context, resp *resource.ModifyPlanResponse, m M,
	d *cluster.Director, remaining []spec.Subject,
) {
	s, err := d.Snapshot(ctx)
	if err != nil {
		// Another step reports the failure, or the director may be skipped.
		return
	}

	present := r.kind.id(d.KeyOf(r.kind.id(m.Key())))
	stored, _ := r.kind.find(s, present.Key)

	for _, target := range targetsOf(stored) {
		renamedInPlace := r.state.RenamedTo(cluster.ObjectID{Kind: target.Kind, Key: target.Name}) != ""
		if !renamedInPlace && !slices.Contains(remaining, target) {
			r.sendNotes(ctx, resp, m, d, ownership.NewNote(present, spec.PlanIntent{Creates: spec.DroppedReference(target)}))
		}
	}
}

// deletedTargets has the referable objects that this apply has deleted.
type deletedTargets struct {
	mu sync.Mutex
	// stillUsed has the client.Deletion.StillUsed of each object, by director.
	stillUsed map[spec.Subject]map[string]string
}

func (t *deletedTargets) add(director string, object spec.Subject, stillUsed string) {
	t.mu.Lock()
	defer t.mu.Unlock()

	if t.stillUsed == nil {
		t.stillUsed = map[spec.Subject]map[string]string{}
	}
	if t.stillUsed[object] == nil {
		t.stillUsed[object] = map[string]string{}
	}
	t.stillUsed[object][director] = stillUsed
}

// responses returns what each director has reported for the delete of an object.
func (t *deletedTargets) responses(object spec.Subject) map[string]string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return maps.Clone(t.stillUsed[object])
}

func (t *deletedTargets) isEmpty() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return len(t.stillUsed) == 0
}

// warnOfReferrers reports the objects that refer to a deleted one, and that the rest of the apply does not change.
func (r *clusterResource[Spec, State, M]) warnOfReferrers(diags *diag.Diagnostics, key string, prior *placement.Model,
	directors []*cluster.Director,
) {
	object := r.kind.specKind().Named(key)
	responses := r.deleted.responses(object)

	// A director that has missed the plan takes every referrer for one that stays.
	unplanned := unplannedDirectors(prior, directors)

	var list diagnostic.List
	for _, d := range directors {
		if stillUsed := responses[d.Name]; stillUsed != "" && !slices.Contains(unplanned, d) {
			list.Add(d.Name, path.Empty(), fmt.Sprintf("%s was deleted, but %s", object, stillUsed))
		}
	}
	list.AddWarnings(diags, fmt.Sprintf("%s %s Was Deleted While in Use", r.kind.Title, key), ": "+spec.FixMissingReference+".")
}

// warnOfUnfinishedRename adds to a failure the references that this apply has left without a target. Terraform skips the
// resources that depend on a failed one, so their planned updates may never come.
func (r *Run) warnOfUnfinishedRename(ctx context.Context, diags *diag.Diagnostics) {
	if !diags.HasError() || r.deleted.isEmpty() {
		return
	}

	var list diagnostic.List
	snapshots := r.cluster.CurrentSnapshots(ctx)
	for _, director := range slices.Sorted(maps.Keys(snapshots)) {
		missing := snapshots[director].MissingReferences()
		for _, target := range missing.Targets() {
			if _, deleted := r.deleted.responses(target)[director]; deleted {
				list.Add(director, path.Empty(), fmt.Sprintf("%s was deleted, but %s", target, spec.DescribeReferrers(target, missing[target])))
			}
		}
	}
	list.AddWarnings(diags, "A Deleted Object Is Still in Use", ". Fix the error and apply again, so that the reference is updated.")
}
