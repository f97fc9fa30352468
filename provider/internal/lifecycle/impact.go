package lifecycle

import (
	"context"
	"net/netip"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework/diag"
	"github.com/hashicorp/terraform-plugin-framework/resource"

	"github.com/lvs-director/terraform-provider-lvs/internal/sets"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/impact"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/ownership"
)

// warnOfImpact warns of what clients will notice of a plan. prior is unused for a create, and plan for a destroy.
func (r *clusterResource[Spec, State, M]) warnOfImpact(ctx context.Context, req resource.ModifyPlanRequest,
	resp *resource.ModifyPlanResponse, prior, plan M, replaces bool,
) {
	if r.kind.Impact == nil || r.cluster.HasWritten() || resp.Diagnostics.HasError() {
		return
	}

	r.warnInEachPlan(req, resp, prior, r.kind.Impact(ctx, r.impact, r.changeOf(ctx, req, resp, prior, plan, replaces)))
}

// warnAfterUpdate stops at the first director with a warning. One that still stages the change does not show its effect.
func (r *clusterResource[Spec, State, M]) warnAfterUpdate(ctx context.Context, diags *diag.Diagnostics, m M, written []*cluster.Director) {
	if r.kind.AfterUpdate == nil || diags.HasError() {
		return
	}

	for _, d := range written {
		if warnings := r.kind.AfterUpdate(ctx, d, m.Key(), m.ToSpec(d.Name)); len(warnings) > 0 {
			diags.Append(warnings...)
			return
		}
	}
}

// checkCutover rejects a change that could leave a port without a service. Its arguments are those of warnOfImpact.
func (r *clusterResource[Spec, State, M]) checkCutover(ctx context.Context, req resource.ModifyPlanRequest,
	resp *resource.ModifyPlanResponse, prior, plan M, replaces bool,
) {
	if r.kind.Cutover == nil || !r.cluster.Verify || resp.Diagnostics.HasError() {
		return
	}

	resp.Diagnostics.Append(r.kind.Cutover(ctx, r.impact, r.changeOf(ctx, req, resp, prior, plan, replaces))...)
}

// changeOf returns what a plan does to the object on its directors. The result stays valid after the request.
func (r *clusterResource[Spec, State, M]) changeOf(ctx context.Context, req resource.ModifyPlanRequest,
	resp *resource.ModifyPlanResponse, prior, plan M, replaces bool,
) impact.Change[Spec] {
	c := impact.Change[Spec]{
		Before:   map[string]impact.Present[Spec]{},
		After:    map[string]Spec{},
		Replaces: replaces,
		Known:    knownIn(resp.Plan.Raw),
		Planned: func(other spec.Subject, director string) spec.Desired {
			return r.state.Proposal(cluster.ObjectID{Kind: other.Kind, Key: other.Name}).On[director]
		},
		Moves: func(director string, vip netip.Addr) bool {
			return r.plannedMoves.Takes(r.cluster.Directors[director], vip)
		},
	}

	var had, gets []string
	if !req.State.Raw.IsNull() {
		c.Key = prior.Key()
		had = prior.Placement().DirectorNames()
	}
	if !req.Plan.Raw.IsNull() {
		c.Key = plan.Key()
		gets = plan.Placement().DirectorNames()
	}
	directors, _ := r.cluster.Find(slices.Concat(had, sets.Difference(gets, had)))
	c.Snapshots = cluster.Snapshots(ctx, directors).Values()

	o := ownership.Read(ctx, resp.Private)
	for name, s := range c.Snapshots {
		stays := slices.Contains(gets, name)
		if stays {
			c.After[name] = plan.ToSpec(name)
		}
		if !slices.Contains(had, name) {
			continue
		}

		key := prior.Key()
		inPlace := stays && !replaces
		if inPlace {
			key = r.cluster.Directors[name].KeyOf(r.kind.id(c.Key))
		}

		// A destroy does not delete the object of another owner.
		owner := s.OwnershipOf(r.kind.specKind(), key)
		affected := inPlace || owner.Owner == "" || o.Owns(owner)
		if v, exists := r.kind.find(s, key); exists && affected {
			if spec.HiddenFields(v) != nil {
				v = spec.Reveal(v, prior.ToSpec(name), s.ETagOf(r.kind.specKind(), key))
			}
			c.Before[name] = impact.Present[Spec]{Key: key, Spec: v}
		}
	}
	return c
}
