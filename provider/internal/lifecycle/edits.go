package lifecycle

import (
	"cmp"
	"context"
	"errors"
	"net/http"

	"github.com/hashicorp/terraform-plugin-framework/resource"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/edits"
)

// planEdit records that the plan writes or deletes an object. plannedKey is the key that its resource has afterward,
// or "". Edits are recorded even without verify_changes, since a saved plan may be applied with it.
func (r *clusterResource[Spec, State, M]) planEdit(ctx context.Context, resp *resource.ModifyPlanResponse, m M, plannedKey string) {
	if r.kind.Edits == nil || r.cluster.HasWritten() {
		return
	}
	directors, _ := r.cluster.Find(m.Placement().DirectorNames())
	deletes := plannedKey != m.Key()
	unknown := !deletes && !specKnown(resp.Plan)
	for _, d := range directors {
		change := edits.Change[Spec]{Key: d.KeyOf(r.kind.id(m.Key())), PlannedKey: plannedKey, Unknown: unknown}
		if !deletes {
			change.Spec = new(m.ToSpec(d.Name))
		}
		recorder := r.kind.Edits.After(r.missed.Leftovers(ctx, d))
		switch err := cmp.Or(recorder.Record(ctx, &r.edits, r.cluster, d, change), r.planMoves(ctx, d, change)); {
		case err == nil, client.IsStatus(err, http.StatusNotFound), !r.cluster.Verify:
		case client.IsUnreachable(err) && r.cluster.OnUnreachable == cluster.UnreachableIsWarning:
		case errors.As(err, new(edits.OptionalNoteError)):
			warnOfMissingNote(resp, err)
		default:
			r.addErrors(&resp.Diagnostics, resp.Plan.Schema.Type(), m, "Plan", map[string]error{d.Name: err})
			return
		}
	}
}

// warnOfMissingNote reports a note that only serves to distinguish this plan from others.
func warnOfMissingNote(resp *resource.ModifyPlanResponse, err error) {
	resp.Diagnostics.AddWarning("Plan Note Was Not Stored", err.Error()+
		"\n\nThe plan can be applied, but the director may mistake it for another plan that changes the same object.")
}
