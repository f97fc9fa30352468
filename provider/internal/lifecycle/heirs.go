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
)

// propose records what a resource takes over from others. It precedes every step that waits for other
// resources, because those may be waiting for this one.
func (r *clusterResource[Spec, State, M]) propose(resp *resource.ModifyPlanResponse, p *planning[M]) {
	if !r.kind.identityKnown(resp.Plan) {
		return
	}

	// The impact package follows real servers by itself.
	if r.kind.Drains != nil {
		return
	}

	proposal := plan.Proposal{On: map[string]spec.Desired{}, Known: knownIn(resp.Plan.Raw)}
	for _, name := range p.names {
		// With fails for an invalid key, which validation reports.
		proposal.On[name], _ = spec.Desired{}.With(spec.Change{Kind: r.kind.specKind(), Key: p.plan.Key(), Value: p.plan.ToSpec(name)})
	}
	if !p.existed || p.replaces {
		proposal.Endpoint = r.endpointOf(p.plan)
	}
	r.state.Propose(r.kind.id(p.plan.Key()), proposal)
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

	var loss impact.Loss
	switch {
	case req.Plan.Raw.IsNull() || replaces:
		loss = func() diag.Diagnostics { return r.kind.NetImpact(r.withHeir(c, prior.Key())) }

	case r.releasedVIPs(c) != nil:
		loss = func() diag.Diagnostics { return r.kind.NetImpact(c) }

	default:
		resp.Diagnostics.Append(r.kind.NetImpact(c)...)
		return
	}

	r.warnInEachPlan(req, resp, prior, r.impact.AddLoss(ctx, loss))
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
