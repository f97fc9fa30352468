package lifecycle

import (
	"context"
	"maps"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework/resource"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/impact"
)

// Protection describes the part that a kind has in the warning "Is Not Fully Protected".
type Protection[Spec any] struct {
	// GetsAdvice is set if the warning can be about an object of this kind. The others only affect it.
	GetsAdvice bool
	// Parts returns the objects that a spec consists of. If it is nil, the spec is one object.
	Parts func(key string, v Spec) []spec.Change
}

func (k Kind[Spec, State]) protectionParts(key string, v Spec) []spec.Change {
	if k.Protection.Parts != nil {
		return k.Protection.Parts(key, v)
	}
	return []spec.Change{{Kind: k.specKind(), Key: key, Value: v}}
}

// affectsAdvice is false for a single director, which nothing protects, and once an apply has begun to write.
func (r *clusterResource[Spec, State, M]) affectsAdvice() bool {
	return r.kind.Protection != nil && len(r.cluster.Directors) > 1 && !r.cluster.HasWritten()
}

// planProtection records what the plan does to an object, and precedes every step that waits for other resources. Its arguments are
// those of warnOfImpact.
func (r *clusterResource[Spec, State, M]) planProtection(ctx context.Context, req resource.ModifyPlanRequest,
	resp *resource.ModifyPlanResponse, prior, plan M, replaces bool,
) {
	if !r.affectsAdvice() {
		return
	}

	c := r.changeOf(ctx, req, resp, prior, plan, replaces)
	object := r.kind.specKind().Named(c.Key)
	isKnown := req.Plan.Raw.IsNull() || specKnown(resp.Plan)

	for director, s := range c.Snapshots {
		o := impact.Outcome{Director: director, Snapshot: s, Object: object, IsKnown: isKnown}
		if before, existed := c.Before[director]; existed {
			o.Before = r.kind.protectionParts(before.Key, before.Spec)
		}
		if after, stays := c.After[director]; stays {
			o.After = r.kind.protectionParts(c.Key, after)
		}
		r.impact.AddOutcome(o)
	}

	// Without a refresh, this may be an apply, which does not plan the resources that stay unchanged.
	existed := !req.State.Raw.IsNull()
	mayBeApply := existed && !r.impact.IsRefreshed()
	isRedundant := len(c.After) > 0 && len(plan.Placement().DirectorNames()) > 1

	if r.kind.Protection.GetsAdvice && isRedundant && !mayBeApply {
		r.impact.AddAdvisee(impact.Advisee{
			Object:   object,
			Title:    r.kind.Title,
			Director: slices.Min(slices.Collect(maps.Keys(c.After))),
			IsNew:    !existed || replaces,
			Render:   func(all spec.Warnings) spec.FieldErrors { return r.kind.render(plan, all) },
		})
	}
}

// addAdvice reports what this or another planned object is not protected against. It may wait for other resources, so it comes last.
func (r *clusterResource[Spec, State, M]) addAdvice(ctx context.Context, resp *resource.ModifyPlanResponse, p *planning[M]) {
	if r.affectsAdvice() && !p.repeated && !resp.Diagnostics.HasError() {
		resp.Diagnostics.Append(r.impact.Advise(ctx, r.kind.specKind().Named(p.plan.Key()), !p.existed || p.replaces)...)
	}
}
