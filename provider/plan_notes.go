package provider

import (
	"context"
	"net/http"

	"github.com/hashicorp/terraform-plugin-framework/resource"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// planID returns the ID of the plan that this provider instance makes.
func (c *cluster) planID() string { return c.origin.Replan }

func newNote(id objectID, intent spec.PlanIntent) spec.PlanNoteRequest {
	return spec.PlanNoteRequest{Kind: id.kind, Key: id.key, PlanIntent: intent}
}

// sendNotes records on a director what this plan intends. The plan fails if the apply would need a note that is
// missing to keep an object in service.
func (r *clusterResource[Spec, State, M]) sendNotes(ctx context.Context, resp *resource.ModifyPlanResponse, m M,
	d *director, notes ...spec.PlanNoteRequest,
) {
	for _, n := range notes {
		switch err := r.transfers.sendNote(ctx, d, n); {
		case err == nil || !n.Keeps:
		case client.IsStatus(err, http.StatusConflict): // another resource owns it, so the destroy leaves it alone
		case client.IsStatus(err, http.StatusNotFound) && !n.Destroys: // it was deleted since the snapshot
		case client.IsUnreachable(err) && r.cluster.onUnreachable == unreachableIsWarning:
		default:
			r.addErrors(&resp.Diagnostics, resp.Plan.Schema.Type(), m, "Plan Transfer of", map[string]error{d.name: err})
			return
		}
	}
}

// sendTransfer translates a note for an agent that has only POST /v1/transfers.
func sendTransfer(ctx context.Context, d *director, s *spec.Snapshot, n spec.PlanNoteRequest) (response spec.PlanNoteResponse, err error) {
	is, t := s.Ownerships.Get(n.Kind, n.Key), spec.PlannedTransfer{Plan: n.Plan, Kind: n.Kind, Key: n.Key}
	switch {
	case !n.Destroys:
		response.Transferred = len(is.Transfers) > 0
	case n.Keeps:
		t.Owner, t.To, t.Ungroup = n.Owner, n.To, n.Ungroup
		err = d.client.PlanTransfer(ctx, t)
	case is.Owner == "":
		t.To = n.Owner
		err = d.client.PlanTransfer(ctx, t)
	}
	return response, err
}

// sendNote stores a note of this plan on a director.
func (p *plannedTransfers) sendNote(ctx context.Context, d *director, n spec.PlanNoteRequest) error {
	s, err := d.snapshot(ctx)
	if err != nil {
		return err
	}
	n.Plan, n.Run, n.Workspace = p.cluster.planID(), p.cluster.origin.Run, p.cluster.origin.Workspace
	var response spec.PlanNoteResponse
	if s.PlanNotes {
		response, err = d.client.AddPlanNote(ctx, n)
	} else {
		response, err = sendTransfer(ctx, d, s, n)
	}
	if response.Transferred {
		p.addTransferred(d.name, objectID{n.Kind, n.Key})
	}
	return err
}
