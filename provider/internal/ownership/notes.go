package ownership

import (
	"context"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
)

// NewNote returns a plan note about an object.
func NewNote(id cluster.ObjectID, intent spec.PlanIntent) spec.PlanNoteRequest {
	return spec.PlanNoteRequest{Kind: id.Kind, Key: id.Key, PlanIntent: intent}
}

// sendTransfer translates a note for an agent that has only POST /v1/transfers.
func sendTransfer(ctx context.Context, d *cluster.Director, s *spec.Snapshot,
	n spec.PlanNoteRequest,
) (response spec.PlanNoteResponse, err error) {
	current := s.Ownerships.Get(n.Kind, n.Key)
	request := spec.PlannedTransfer{Plan: n.Plan, Kind: n.Kind, Key: n.Key}

	switch {
	case !n.Destroys:
		response.Transferred = len(current.Transfers) > 0
	case n.Keeps:
		request.Owner = n.Owner
		request.To = n.To
		request.Ungroup = n.Ungroup
		err = d.Client.PlanTransfer(ctx, request)
	case current.Owner == "":
		request.To = n.Owner
		err = d.Client.PlanTransfer(ctx, request)
	}
	return response, err
}

// SendNote stores a note of this plan on a director.
func (p *Transfers) SendNote(ctx context.Context, d *cluster.Director, n spec.PlanNoteRequest) error {
	s, err := d.Snapshot(ctx)
	if err != nil {
		return err
	}

	n.Plan = p.cluster.PlanID()
	n.Run = p.cluster.Origin.Run
	n.Workspace = p.cluster.Origin.Workspace

	var response spec.PlanNoteResponse
	if s.PlanNotes {
		response, err = d.Client.AddPlanNote(ctx, n)
	} else {
		response, err = sendTransfer(ctx, d, s, n)
	}

	if response.Transferred {
		p.AddTransferred(d.Name, cluster.ObjectID{Kind: n.Kind, Key: n.Key})
	}
	return err
}
