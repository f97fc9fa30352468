package lifecycle

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"

	"github.com/hashicorp/terraform-plugin-framework/resource"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/edits"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/missed"
)

// planEdit records that the plan writes or deletes an object. plannedKey is the key that its resource has afterward,
// or "". owner is the ID of a resource that is updated. Edits are recorded even
// without verify_changes, since a saved plan may be applied with it.
func (r *clusterResource[Spec, State, M]) planEdit(ctx context.Context, resp *resource.ModifyPlanResponse, m M, plannedKey, owner string) {
	if r.kind.Edits == nil || r.cluster.HasWritten() {
		return
	}

	directors, _ := r.cluster.Find(m.Placement().DirectorNames())
	deletes := plannedKey != m.Key()
	unknown := !deletes && !specKnown(resp.Plan)

	for _, d := range directors {
		change := edits.Change[Spec]{Key: d.KeyOf(r.kind.id(m.Key())), PlannedKey: plannedKey, Unknown: unknown, Owner: owner}
		if !deletes {
			change.Spec = new(m.ToSpec(d.Name))
		}

		recorder := r.kind.Edits.After(r.missed.Leftovers(ctx, d))
		editErr := recorder.Record(ctx, &r.edits, r.cluster, d, change)
		moveErr := r.planMoves(ctx, d, change)

		switch err := cmp.Or(editErr, moveErr); {
		case err == nil, client.IsStatus(err, http.StatusNotFound), !r.cluster.Verify:
			// The note is stored, its object is gone, or the configuration does not ask for the protection.
		case r.maySkip(err):
			r.rejectLostNote(ctx, resp, d, m, err)
		case errors.As(err, new(edits.OptionalNoteError)):
			warnOfMissingNote(resp, err)
		default:
			r.addErrors(&resp.Diagnostics, resp.Plan.Schema.Type(), m, "Plan", map[string]error{d.Name: err})
			return
		}
	}
}

// rejectLostNote fails a plan if a director with traffic responded to the refresh, and then missed a note that it needs. The
// apply could not detect that, unlike in rejectUnplannedDelete. An apply plans again without a refresh, and only repeats
// notes.
func (r *clusterResource[Spec, State, M]) rejectLostNote(ctx context.Context, resp *resource.ModifyPlanResponse,
	d *cluster.Director, m M, lost error,
) {
	if !r.impact.IsRefreshed() || errors.As(lost, new(edits.OptionalNoteError)) {
		return
	}

	if s, err := d.Snapshot(ctx); err == nil && missed.CarriesTraffic(s, r.kind.id(m.Key())) {
		resp.Diagnostics.AddError(r.unableTo("Plan"), fmt.Sprintf("Director %s has traffic and stopped responding during the plan, so it "+
			"could not apply this edit safely: %v. Plan again.", d.Name, lost))
	}
}

// warnOfMissingNote reports a note that only serves to distinguish this plan from others.
func warnOfMissingNote(resp *resource.ModifyPlanResponse, err error) {
	resp.Diagnostics.AddWarning("Plan Note Was Not Stored", err.Error()+
		"\n\nThe plan can be applied, but the director may mistake it for another plan that changes the same object.")
}
