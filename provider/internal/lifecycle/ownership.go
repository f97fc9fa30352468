package lifecycle

import (
	"context"
	"maps"
	"net/http"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework/resource"
	"github.com/hashicorp/terraform-plugin-framework/tfsdk"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/sets"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/ownership"
)

// privatePlan is the key of the plan's ID in the private state. It reaches only the destroy of that plan.
const privatePlan = "plan"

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

	// Terraform also plans a destroy during the apply, for a resource that it has replaced.
	if r.cluster.HasWritten() {
		return
	}

	r.noteSkippedRefresh()
	r.planRelease(ctx, resp, m, o, m.Placement().DirectorNames())
	r.planEdit(ctx, resp, m, "", "")
	r.checkCutover(ctx, req, resp, m, m, false)
	r.warnOfImpact(ctx, req, resp, m, m, false)
	r.warnOfNetImpact(ctx, req, resp, m, m, false)
	r.planLeavingReferences(ctx, resp, m, m.Placement().DirectorNames())
}

// planOwnership records on the directors which objects pass from one resource to another by this plan. The planned object
// exists after it.
func (r *clusterResource[Spec, State, M]) planOwnership(ctx context.Context, req resource.ModifyPlanRequest,
	resp *resource.ModifyPlanResponse, p *planning[M],
) {
	if !r.kind.identityKnown(resp.Plan) || r.cluster.HasWritten() {
		return
	}

	if !p.existed {
		r.planNewOwner(ctx, req, resp, p.plan, p.targets)
		return
	}

	// A replacement only gives its object up here, because Terraform plans the resource again as a create.
	o := ownership.Ensure(ctx, &resp.Diagnostics, resp.Private)
	if p.replaces {
		r.planRelease(ctx, resp, p.prior, o, p.before.DirectorNames())
		return
	}

	r.planRelease(ctx, resp, p.prior, o, sets.Difference(p.before.DirectorNames(), p.names))

	object := r.kind.id(p.plan.Key())
	for _, d := range p.targets {
		transfers := r.transfers.AddWanted(d.Name, object, ownership.Heir{ID: o.ID}, r.endpointOf(p.plan))
		r.sendNotes(ctx, resp, p.plan, d, transfers...)
	}
}

// planNewOwner records on the directors which existing objects a create takes over.
func (r *clusterResource[Spec, State, M]) planNewOwner(ctx context.Context, req resource.ModifyPlanRequest,
	resp *resource.ModifyPlanResponse, m M, directors []*cluster.Director,
) {
	object := r.kind.id(m.Key())
	former := ownership.Read(ctx, resp.Private)
	next := ownership.Heir{Creates: ownership.FingerprintOf(ctx, req.Config)}

	for _, d := range directors {
		// If this resource has already been planned to keep the object, Terraform is now planning its replacement.
		if r.transfers.WantedBy(d.Name, object, former.ID) {
			r.planSelfReplacement(ctx, resp, m, d, former, next)
			continue
		}

		transfers := r.transfers.AddWanted(d.Name, object, next, r.endpointOf(m))
		r.sendNotes(ctx, resp, m, d, transfers...)
		r.planCollisions(ctx, resp, m, d, next, transfers)
	}

	if !r.cluster.AdoptExisting {
		r.warnOfExisting(ctx, resp, m, directors)
	}
}

// planSelfReplacement keeps an object in service whose resource is replaced under the same key, as with -replace.
func (r *clusterResource[Spec, State, M]) planSelfReplacement(ctx context.Context, resp *resource.ModifyPlanResponse, m M,
	d *cluster.Director, former ownership.Owner, next ownership.Heir,
) {
	id := r.kind.id(m.Key())
	r.sendNotes(ctx, resp, m, d, r.transfers.AddWanted(d.Name, id, next, "")...)

	s, err := d.Snapshot(ctx)
	if err != nil {
		return
	}

	// The same plan may rename the object, so the director has it under its old key.
	present := r.kind.id(d.KeyOf(id))
	if _, exists := r.kind.find(s, present.Key); !exists {
		return
	}

	r.transfers.AddTransferred(d.Name, id)
	intent := spec.PlanIntent{Destroys: true, Owner: r.actingID(ctx, d, id.Key, former), Keeps: true, Creates: next.Creates}
	r.sendNotes(ctx, resp, m, d, ownership.NewNote(present, intent))
}

// planCollisions leaves a note on each existing object that a create would take over, unless it has one of the
// transfers. The note keeps the apply from using the transfer of another plan. It also keeps the object of a tainted
// resource in service, whose destroy the provider never gets to plan.
func (r *clusterResource[Spec, State, M]) planCollisions(ctx context.Context, resp *resource.ModifyPlanResponse, m M,
	d *cluster.Director, next ownership.Heir, transfers []spec.PlanNoteRequest,
) {
	s, err := d.Snapshot(ctx)
	if err != nil {
		// Another step reports the failure, or the director may be skipped.
		return
	}

	_, exists := r.kind.find(s, m.Key())
	for _, note := range ownership.CollisionNotes(s, r.kind.id(m.Key()), exists, r.endpointOf(m), next) {
		sameObject := func(n spec.PlanNoteRequest) bool { return n.Kind == note.Kind && n.Key == note.Key }
		if !slices.ContainsFunc(transfers, sameObject) {
			r.sendNotes(ctx, resp, m, d, note)
		}
	}
}

// identityKnown reports whether the attributes that identify the object are known.
func (k Kind[Spec, State]) identityKnown(plan tfsdk.Plan) bool {
	return knownIn(plan.Raw)(append(slices.Collect(maps.Keys(k.Identity.Attributes)), k.Naming.Needs...)...)
}

// planRelease records that a resource gives up its object on these directors.
func (r *clusterResource[Spec, State, M]) planRelease(ctx context.Context, resp *resource.ModifyPlanResponse, m M,
	o ownership.Owner, names []string,
) {
	directors, _ := r.cluster.Find(names)
	id := r.kind.id(m.Key())
	kept := map[string]spec.KeptReason{}

	for _, d := range directors {
		s, err := d.Snapshot(ctx)
		if err != nil {
			// Another step reports the failure, or the director may be skipped.
			continue
		}
		v, exists := r.kind.find(s, id.Key)
		if !exists {
			continue
		}

		current := s.OwnershipOf(id.Kind, id.Key)
		acting := r.actingID(ctx, d, id.Key, o)

		// A parent has to know that its unowned children follow it. And the delete of an update or a replacement may arrive
		// without a plan ID, and must not use the transfer of another plan.
		plainDestroy := resp.Plan.Raw.IsNull()
		if current.Owner == "" || !plainDestroy {
			r.sendNotes(ctx, resp, m, d, ownership.NewNote(id, spec.PlanIntent{Destroys: true, Owner: acting}))
		}

		servers := r.kind.serversOf(s, id.Key)
		var endpoint string
		if r.kind.Naming.Endpoint != nil {
			endpoint = r.kind.Naming.Endpoint(v)
		}
		r.sendNotes(ctx, resp, m, d, r.transfers.AddLeaving(d.Name, id, acting, endpoint, servers)...)

		ownedByOther := current.Owner != "" && !o.Owns(current)
		if ownedByOther && !r.transfers.AwaitTransfer(ctx, d.Name, id) {
			kept[d.Name] = spec.KeptOtherOwner
		}
		if !ownedByOther {
			r.impact.AddDelete(d.Name, id.Kind.Named(id.Key), r.kind.Title)
		}
	}

	r.warnOfKept(&resp.Diagnostics, id.Key, "Will Not Be Deleted", kept)
	r.addPlanErrors(resp, r.kind.Rules.Remove(ctx, r.conflicts, m.Key(), names))
}

// actingID returns the ID under which a director knows the resource: its own, or the one that it was imported from.
func (r *clusterResource[Spec, State, M]) actingID(ctx context.Context, d *cluster.Director, key string, o ownership.Owner) string {
	if len(o.ImportedFrom) == 0 {
		return o.ID
	}

	s, err := d.Snapshot(ctx)
	if err != nil {
		return o.ID
	}

	for _, key := range []string{key, r.ownedKey(s, key, o)} {
		if owner := s.OwnershipOf(r.kind.specKind(), key).Owner; slices.Contains(o.ImportedFrom, owner) {
			return owner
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
		err := r.transfers.SendNote(ctx, d, n)
		if err == nil || r.maySkip(err) {
			continue
		}

		isTransfer := n.Destroys && n.Keeps
		switch {
		case isConflict(err):
			// Another resource owns the object, so the destroy skips it.
		case client.IsStatus(err, http.StatusNotFound) && !isTransfer:
			// The object was deleted since the snapshot.
		case !n.Keeps:
			warnOfMissingNote(resp, err)
		default:
			r.addErrors(&resp.Diagnostics, resp.Plan.Schema.Type(), m, "Plan Transfer of", map[string]error{d.Name: err})
			return
		}
	}
}
