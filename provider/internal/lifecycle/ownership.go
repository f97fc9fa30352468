package lifecycle

import (
	"context"
	"maps"
	"net/http"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework/resource"
	"github.com/hashicorp/terraform-plugin-framework/tfsdk"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/ownership"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/private"
)

// Keys of the private state that reach only the destroy of a plan: its ID, and the key that a replacement creates.
const (
	privatePlan    = "plan"
	privateCreates = "creates"
)

// planDestroy records on the directors which parts of the object other resources of the same plan take over. Those stay in service.
func (r *clusterResource[Spec, State, M]) planDestroy(ctx context.Context, req resource.ModifyPlanRequest,
	resp *resource.ModifyPlanResponse,
) {
	m := r.model()
	resp.Diagnostics.Append(req.State.Get(ctx, m)...)
	if resp.Diagnostics.HasError() {
		return
	}
	o := ownership.Ensure(ctx, &resp.Diagnostics, resp.Private)
	if r.cluster.HasWritten() {
		return // during the apply, Terraform plans the destroy of a resource that it has replaced
	}
	r.planRelease(ctx, resp, m, o, m.Placement().DirectorNames())
	r.planEdit(ctx, resp, m, "")
	r.warnOfImpact(ctx, req, resp, m, m, false)
}

// planOwnership records on the directors which objects pass from one resource to another by this plan. The planned object
// exists after it.
func (r *clusterResource[Spec, State, M]) planOwnership(ctx context.Context, req resource.ModifyPlanRequest,
	resp *resource.ModifyPlanResponse, prior, plan M, names []string, renames bool,
) {
	if !r.kind.identityKnown(resp.Plan) || r.cluster.HasWritten() {
		return
	}
	object, former := r.kind.id(plan.Key()), ownership.Read(ctx, resp.Private)
	var next ownership.Heir
	if req.State.Raw.IsNull() {
		next.Creates = ownership.FingerprintOf(ctx, req.Config)
		private.Set(ctx, &resp.Diagnostics, resp.Private, privateCreates, object.Key)
	} else {
		o := ownership.Ensure(ctx, &resp.Diagnostics, resp.Private)
		if prior.Key() != plan.Key() && !renames {
			r.planRelease(ctx, resp, prior, o, prior.Placement().DirectorNames())
			return // a replacement: Terraform plans it again, as a create
		}
		r.planRelease(ctx, resp, prior, o, cluster.Without(prior.Placement().DirectorNames(), names))
		next.ID = o.ID
	}
	directors, _ := r.cluster.Find(names)
	for _, d := range directors {
		if next.ID == "" && r.transfers.WantedBy(d.Name, object, former.ID) {
			r.planSelfReplacement(ctx, resp, plan, d, former, next)
			continue
		}
		transfers := r.transfers.AddWanted(d.Name, object, next, r.endpointOf(plan))
		r.sendNotes(ctx, resp, plan, d, transfers...)
		if next.ID == "" {
			r.planCollisions(ctx, resp, plan, d, next, transfers)
		}
	}
	if next.ID == "" && !r.cluster.AdoptExisting {
		r.warnOfExisting(ctx, resp, plan, directors)
	}
}

// planSelfReplacement keeps an object in service whose resource is replaced under the same key, as with -replace.
func (r *clusterResource[Spec, State, M]) planSelfReplacement(ctx context.Context, resp *resource.ModifyPlanResponse, m M,
	d *cluster.Director, former ownership.Owner, next ownership.Heir,
) {
	id := r.kind.id(m.Key())
	r.sendNotes(ctx, resp, m, d, r.transfers.AddWanted(d.Name, id, next, "")...)
	if s, err := d.Snapshot(ctx); err == nil {
		// The same plan may rename the object, so the director has it under its old key.
		if _, exists := r.kind.find(s, d.KeyOf(id)); exists {
			r.transfers.AddTransferred(d.Name, id)
			r.sendNotes(ctx, resp, m, d, ownership.NewNote(cluster.ObjectID{Kind: id.Kind, Key: d.KeyOf(id)}, spec.PlanIntent{
				Destroys: true, Owner: r.actingID(ctx, d, id.Key, former), Keeps: true, Creates: next.Creates}))
		}
	}
}

// planCollisions leaves a note on each existing object that a create would take over, unless it has one of the
// transfers. The note keeps the apply from using the transfer of another plan. It also keeps the object of a tainted
// resource in service, whose destroy the provider never gets to plan.
func (r *clusterResource[Spec, State, M]) planCollisions(ctx context.Context, resp *resource.ModifyPlanResponse, m M,
	d *cluster.Director, next ownership.Heir, transfers []spec.PlanNoteRequest,
) {
	s, err := d.Snapshot(ctx)
	if err != nil {
		return // another step reports it, or the director may be skipped
	}
	_, exists := r.kind.find(s, m.Key())
	for _, note := range ownership.CollisionNotes(s, r.kind.id(m.Key()), exists, r.endpointOf(m), next) {
		if !slices.ContainsFunc(transfers, func(n spec.PlanNoteRequest) bool { return n.Kind == note.Kind && n.Key == note.Key }) {
			r.sendNotes(ctx, resp, m, d, note)
		}
	}
}

// identityKnown reports whether the attributes that identify the object are known.
func (k Kind[Spec, State]) identityKnown(plan tfsdk.Plan) bool {
	return attributesKnown(plan.Raw, append(slices.Collect(maps.Keys(k.Identity.Attributes)), k.Naming.Needs...))
}

// planRelease records that a resource gives up its object on these directors.
func (r *clusterResource[Spec, State, M]) planRelease(ctx context.Context, resp *resource.ModifyPlanResponse, m M,
	o ownership.Owner, names []string,
) {
	directors, _ := r.cluster.Find(names)
	id, kept := r.kind.id(m.Key()), map[string]spec.KeptReason{}
	for _, d := range directors {
		s, err := d.Snapshot(ctx)
		if err != nil {
			continue // another step reports it, or the director may be skipped
		}
		v, exists := r.kind.find(s, id.Key)
		if !exists {
			continue
		}
		is, acting := s.OwnershipOf(id.Kind, id.Key), r.actingID(ctx, d, id.Key, o)
		if is.Owner == "" || !resp.Plan.Raw.IsNull() {
			// A parent has to know that its unowned children follow it. And the delete of an update or a
			// replacement may arrive without a plan ID, and must not use the transfer of another plan.
			r.sendNotes(ctx, resp, m, d, ownership.NewNote(id, spec.PlanIntent{Destroys: true, Owner: acting}))
		}
		servers, endpoint := r.kind.serversOf(s, id.Key), ""
		if r.kind.Naming.Endpoint != nil {
			endpoint = r.kind.Naming.Endpoint(v)
		}
		r.sendNotes(ctx, resp, m, d, r.transfers.AddLeaving(d.Name, id, acting, endpoint, servers)...)
		if is.Owner != "" && !o.Owns(is) && !r.transfers.AwaitTransfer(d.Name, id) {
			kept[d.Name] = spec.KeptOtherOwner
		}
	}
	r.warnOfKept(&resp.Diagnostics, id.Key, "Will Not Be Deleted", kept)
	r.addPlanErrors(resp, r.kind.Rules.Remove(r.conflicts, m.Key(), names))
}

// actingID returns the ID under which a director knows the resource: its own, or the one that it was imported from.
func (r *clusterResource[Spec, State, M]) actingID(ctx context.Context, d *cluster.Director, key string, o ownership.Owner) string {
	if len(o.ImportedFrom) == 0 {
		return o.ID
	}
	if s, err := d.Snapshot(ctx); err == nil {
		for _, key := range []string{key, r.ownedKey(s, key, o)} {
			if is := s.OwnershipOf(r.kind.specKind(), key); slices.Contains(o.ImportedFrom, is.Owner) {
				return is.Owner
			}
		}
	}
	return o.ID
}

// sendNotes records on a director what this plan intends. The plan fails if the apply would need a note that is
// missing to keep an object in service.
func (r *clusterResource[Spec, State, M]) sendNotes(ctx context.Context, resp *resource.ModifyPlanResponse, m M,
	d *cluster.Director, notes ...spec.PlanNoteRequest,
) {
	for _, n := range notes {
		switch err := r.transfers.SendNote(ctx, d, n); {
		case err == nil:
		case client.IsStatus(err, http.StatusConflict): // another resource owns it, so the destroy skips it
		case client.IsStatus(err, http.StatusNotFound) && (!n.Destroys || !n.Keeps): // it was deleted since the snapshot
		case client.IsUnreachable(err) && r.cluster.OnUnreachable == cluster.UnreachableIsWarning:
		case !n.Keeps:
			warnOfMissingNote(resp, err)
		default:
			r.addErrors(&resp.Diagnostics, resp.Plan.Schema.Type(), m, "Plan Transfer of", map[string]error{d.Name: err})
			return
		}
	}
}
