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

// SendNote stores a note of this plan on a director.
func (p *Transfers) SendNote(ctx context.Context, d *cluster.Director, n spec.PlanNoteRequest) error {
	// A director that did not respond to the shared read must not delay every note.
	if _, err := d.Snapshot(ctx); err != nil {
		return err
	}

	n.Plan = p.cluster.PlanID()
	n.Run = p.cluster.Origin.Run
	n.Workspace = p.cluster.Origin.Workspace

	response, err := d.Client.AddPlanNote(ctx, n)
	if response.Transferred {
		p.AddTransferred(d.Name, cluster.ObjectID{Kind: n.Kind, Key: n.Key})
	}
	return err
}
