package lifecycle

import (
	"context"
	"net/netip"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework/diag"
	"github.com/hashicorp/terraform-plugin-framework/resource"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/impact"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/plan"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/vipmove"
)

// propose records what a resource takes over from others, or may take over. It precedes every step that waits for other
// resources, because those may be waiting for this one.
func (r *clusterResource[Spec, State, M]) propose(resp *resource.ModifyPlanResponse, p *planning[M]) {
	planned := resp.Plan.Raw
	known := func(attributes ...string) bool { return attributesKnown(planned, attributes) }

	if r.kind.VIPs != nil {
		r.state.AddContested(r.gainedByReplacement(p), known(r.kind.VIPs.Attributes...))
	}

	if p.names == nil || !r.kind.identityKnown(resp.Plan) {
		r.state.AddUnidentified(r.kind.specKind())
		return
	}

	// The impact package follows real servers by itself.
	if r.kind.Drains != nil {
		return
	}

	proposal := plan.Proposal{On: map[string]spec.Desired{}, Known: known}
	for _, name := range p.names {
		// With fails for an invalid key, which validation reports.
		proposal.On[name], _ = spec.Desired{}.With(spec.Change{Kind: r.kind.specKind(), Key: p.plan.Key(), Value: p.plan.ToSpec(name)})
	}
	if !p.existed || p.replaces {
		proposal.Endpoint = r.endpointOf(p.plan)
	}
	r.state.Propose(r.kind.id(p.plan.Key()), proposal)
}

// gainedByReplacement returns the VIPs that a replacement adds. Only its second plan decides whether they move without a gap.
func (r *clusterResource[Spec, State, M]) gainedByReplacement(p *planning[M]) []netip.Addr {
	if !p.replaces {
		return nil
	}

	had := r.kind.VIPs.Of(p.prior.ToSpec(""))
	gets := slices.Clone(r.kind.VIPs.Of(p.plan.ToSpec("")))
	return slices.DeleteFunc(gets, func(vip netip.Addr) bool { return slices.Contains(had, vip) })
}

// reviseLosses corrects the warnings that were reported before this resource was planned.
func (r *clusterResource[Spec, State, M]) reviseLosses(resp *resource.ModifyPlanResponse, p *planning[M]) {
	if !p.repeated && r.kind.Drains == nil && !r.cluster.HasWritten() {
		resp.Diagnostics.Append(r.impact.Revise()...)
	}
}

// warnOfNetImpact warns of what clients will notice of a change, except for what other resources take over. It may wait
// for those, so it follows every step that they wait for: they may in turn give something to this one.
func (r *clusterResource[Spec, State, M]) warnOfNetImpact(ctx context.Context, req resource.ModifyPlanRequest,
	resp *resource.ModifyPlanResponse, prior, planned M, replaces bool,
) {
	if r.kind.NetImpact == nil || r.cluster.HasWritten() || resp.Diagnostics.HasError() {
		return
	}

	c := r.changeOf(ctx, req, resp, prior, planned, replaces)
	released := r.releasedVIPs(c)

	var loss impact.Loss
	switch {
	case req.Plan.Raw.IsNull() || replaces:
		loss = func() diag.Diagnostics {
			net := r.withHeir(c, prior.Key())
			net.Unsure = r.state.MayKeep(r.kind.specKind(), released...)
			return r.kind.NetImpact(net)
		}

	case released != nil:
		// An apply plans its changes again, without a refresh and in the order of its writes. Its plan may have moved the VIP.
		movedByPlan := !r.impact.IsRefreshed() && slices.ContainsFunc(vipmove.Planned(ctx, r.cluster), func(vip netip.Addr) bool {
			return slices.Contains(released, vip)
		})
		loss = func() diag.Diagnostics {
			c.Unsure = movedByPlan || r.state.MayKeep(r.kind.specKind(), released...)
			return r.kind.NetImpact(c)
		}

	default:
		resp.Diagnostics.Append(r.kind.NetImpact(c)...)
		return
	}

	resp.Diagnostics.Append(r.impact.AddLoss(ctx, loss)...)
}

// withHeir turns a destroy or a replacement into the update that clients see if another resource is planned to have the object.
func (r *clusterResource[Spec, State, M]) withHeir(c impact.Change[Spec], key string) impact.Change[Spec] {
	heir := r.state.Proposal(r.kind.id(key))

	after := map[string]Spec{}
	for director := range c.Before {
		if v, planned := r.kind.descriptor.Find(heir.On[director], key); planned {
			after[director] = v
		}
	}

	if len(after) > 0 {
		c.Key, c.After, c.Known, c.Replaces = key, after, heir.Known, false
	}
	return c
}

// releasedVIPs returns the VIPs that the resource of an object no longer has after a change. A director that leaves an object
// releases none, because the others keep them.
func (r *clusterResource[Spec, State, M]) releasedVIPs(c impact.Change[Spec]) (released []netip.Addr) {
	if r.kind.VIPs == nil {
		return nil
	}

	for director, before := range c.Before {
		after, stays := c.After[director]
		if !stays && len(c.After) > 0 {
			continue
		}

		for _, vip := range r.kind.VIPs.Of(before.Spec) {
			if !slices.Contains(r.kind.VIPs.Of(after), vip) {
				released = append(released, vip)
			}
		}
	}
	return released
}
