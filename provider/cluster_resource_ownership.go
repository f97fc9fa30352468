package provider

import (
	"cmp"
	"context"
	"crypto/rand"
	"maps"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework/resource"
	"github.com/hashicorp/terraform-plugin-framework/tfsdk"
	"github.com/hashicorp/terraform-plugin-go/tftypes"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// planDestroy tells the directors which parts of the object other resources of the same plan take over. Those stay in
// service.
func (r *clusterResource[Spec, State, M]) planDestroy(ctx context.Context, req resource.ModifyPlanRequest,
	resp *resource.ModifyPlanResponse,
) {
	m := r.model()
	resp.Diagnostics.Append(req.State.Get(ctx, m)...)
	if resp.Diagnostics.HasError() {
		return
	}
	o := ensureOwner(ctx, &resp.Diagnostics, resp.Private)
	if r.cluster.hasWritten() {
		return // during the apply, Terraform plans the destroy of a resource that it has replaced
	}
	r.planRelease(ctx, resp, m, o, m.placement().directorNames())
	if r.kind.drains != nil {
		r.drains.warn(ctx, &resp.Diagnostics)
	}
}

// planOwnership tells the directors which objects pass from one resource to another by this plan. The planned object
// exists after it.
func (r *clusterResource[Spec, State, M]) planOwnership(ctx context.Context, req resource.ModifyPlanRequest,
	resp *resource.ModifyPlanResponse, prior, plan M, names []string, renames bool,
) {
	if !r.kind.identityKnown(resp.Plan) || r.cluster.hasWritten() {
		return
	}
	object, former := r.kind.id(plan.key()), readOwner(ctx, resp.Private)
	var next heir
	if req.State.Raw.IsNull() {
		next.creates = fingerprintOf(ctx, req.Config)
		writePrivate(ctx, &resp.Diagnostics, resp.Private, privateCreates, object.key)
	} else {
		o := ensureOwner(ctx, &resp.Diagnostics, resp.Private)
		if prior.key() != plan.key() && !renames {
			r.planRelease(ctx, resp, prior, o, prior.placement().directorNames())
			return // a replacement: Terraform plans it again, as a create
		}
		r.planRelease(ctx, resp, prior, o, without(prior.placement().directorNames(), names))
		next.id = o.id
	}
	directors, _ := r.cluster.find(names)
	for _, d := range directors {
		if next.id == "" && r.transfers.wantedBy(d.name, object, former.id) {
			r.planSelfReplacement(ctx, resp, plan, d, former, next)
			continue
		}
		transfers := r.transfers.addWanted(d.name, object, next, r.endpointOf(plan))
		r.sendNotes(ctx, resp, plan, d, transfers...)
		if next.id == "" {
			r.planCollisions(ctx, resp, plan, d, next, transfers)
		}
	}
	if next.id == "" && !r.cluster.adoptExisting {
		r.warnOfExisting(ctx, resp, plan, directors)
	}
}

// planSelfReplacement keeps an object in service whose resource is replaced under the same key, as with -replace.
func (r *clusterResource[Spec, State, M]) planSelfReplacement(ctx context.Context, resp *resource.ModifyPlanResponse, m M,
	d *director, former owner, next heir,
) {
	id := r.kind.id(m.key())
	r.sendNotes(ctx, resp, m, d, r.transfers.addWanted(d.name, id, next, "")...)
	if s, err := d.snapshot(ctx); err == nil {
		// The same plan may rename the object, so the director has it under its old key.
		if _, exists := r.kind.find(s, d.keyOf(id)); exists {
			r.transfers.addTransferred(d.name, id)
			r.sendNotes(ctx, resp, m, d, newNote(objectID{id.kind, d.keyOf(id)}, spec.PlanIntent{
				Destroys: true, Owner: r.actingID(ctx, d, id.key, former), Keeps: true, Creates: next.creates}))
		}
	}
}

// planCollisions leaves a note on each existing object that a create would take over, unless it has one of the
// transfers. The note keeps the apply from using the transfer of another plan. It also keeps the object of a tainted
// resource in service, whose destroy the provider never gets to plan.
func (r *clusterResource[Spec, State, M]) planCollisions(ctx context.Context, resp *resource.ModifyPlanResponse, m M,
	d *director, next heir, transfers []spec.PlanNoteRequest,
) {
	s, err := d.snapshot(ctx)
	if err != nil {
		return // another step reports it, or the director may be skipped
	}
	_, exists := r.kind.find(s, m.key())
	for _, note := range collisionNotes(s, r.kind.id(m.key()), exists, r.endpointOf(m), next) {
		if !slices.ContainsFunc(transfers, func(n spec.PlanNoteRequest) bool { return n.Kind == note.Kind && n.Key == note.Key }) {
			r.sendNotes(ctx, resp, m, d, note)
		}
	}
}

// collisionNotes returns a note for each object of a director that a create would take over. exists says whether the
// director has an object with the same key.
func collisionNotes(s *spec.Snapshot, created objectID, exists bool, endpoint string, by heir) (notes []spec.PlanNoteRequest) {
	for _, id := range collisions(s, created, exists, endpoint) {
		notes = append(notes, newNote(id, spec.PlanIntent{Keeps: true, Creates: by.creates,
			Ungroup: id.kind == spec.KindRealServerGroup && id.kind != created.kind}))
	}
	return notes
}

func collisions(s *spec.Snapshot, id objectID, exists bool, endpoint string) (ids []objectID) {
	switch service := s.VirtualServers[nameIn(id.key)]; {
	case id.kind == spec.KindRealServer && service.RealServerGroup:
		ids = append(ids, objectID{spec.KindRealServerGroup, nameIn(id.key)})
	case id.kind == spec.KindRealServerGroup && !service.RealServerGroup:
		for address := range service.RealServers {
			ids = append(ids, objectID{spec.KindRealServer, joinKey(id.key, address)})
		}
		return ids
	case id.kind == spec.KindVirtualServer && !exists:
		for name, other := range s.VirtualServers {
			if other.Spec.Endpoint() == endpoint {
				ids = append(ids, objectID{id.kind, name})
			}
		}
	}
	if exists {
		ids = append(ids, id)
	}
	return ids
}

// identityKnown reports whether the attributes that identify the object are known.
func (k objectKind[Spec, State]) identityKnown(plan tfsdk.Plan) bool {
	attributes := map[string]tftypes.Value{}
	if err := plan.Raw.As(&attributes); err != nil {
		return false
	}
	for _, name := range append(slices.Collect(maps.Keys(k.identity.attributes)), k.naming.needs...) {
		if v, is := attributes[name]; is && !v.IsFullyKnown() {
			return false
		}
	}
	return true
}

// planRelease records that a resource gives up its object on these directors.
func (r *clusterResource[Spec, State, M]) planRelease(ctx context.Context, resp *resource.ModifyPlanResponse, m M,
	o owner, names []string,
) {
	directors, _ := r.cluster.find(names)
	id, kept := r.kind.id(m.key()), map[string]spec.KeptReason{}
	for _, d := range directors {
		s, err := d.snapshot(ctx)
		if err != nil {
			continue // another step reports it, or the director may be skipped
		}
		v, exists := r.kind.find(s, id.key)
		if !exists {
			continue
		}
		is, acting := s.OwnershipOf(id.kind, id.key), r.actingID(ctx, d, id.key, o)
		if is.Owner == "" || !resp.Plan.Raw.IsNull() {
			// A parent has to know that its unowned children follow it. And the delete of an update or a
			// replacement may arrive without a plan ID, and must not use the transfer of another plan.
			r.sendNotes(ctx, resp, m, d, newNote(id, spec.PlanIntent{Destroys: true, Owner: acting}))
		}
		servers, endpoint := r.kind.serversOf(id.key, v), ""
		if r.kind.naming.endpoint != nil {
			endpoint = r.kind.naming.endpoint(v)
		}
		r.sendNotes(ctx, resp, m, d, r.transfers.addLeaving(d.name, id, acting, endpoint, servers)...)
		if is.Owner == "" || o.owns(is) {
			r.drains.add(d.name, servers...)
		} else if !r.transfers.awaitTransfer(d.name, id) {
			kept[d.name] = spec.KeptOtherOwner
		}
	}
	r.warnOfKept(&resp.Diagnostics, id.key, "Will Not Be Deleted", kept)
	r.addPlanErrors(resp, r.kind.rules.remove(r.conflicts, m.key(), names))
}

// destroy deletes the object of a resource from a director, and returns why the director kept it.
func (r *clusterResource[Spec, State, M]) destroy(ctx context.Context, d *director, key string, o owner,
	options client.DeleteOptions,
) (spec.KeptReason, error) {
	options.Owner, options.Origin = r.actingID(ctx, d, key, o), r.cluster.origin
	if options.Plan == r.cluster.planID() {
		options.Plan = spec.AnyPlan // Terraform planned this again during the apply, and dropped the original ID
	}
	return r.kind.delete(ctx, d, d.keyOf(r.kind.id(key)), options)
}

// taintedOwner returns the owner to destroy a tainted resource with, since Terraform drops its private state.
// recreated says that the replacement has the same key.
func (r *clusterResource[Spec, State, M]) taintedOwner(ctx context.Context, d *director, key, plan string,
	recreated bool,
) (owner, error) {
	s, err := d.freshSnapshot(ctx)
	if err != nil {
		return owner{}, err
	}
	o := owner{id: cmp.Or(s.Ownerships.Get(r.kind.specKind, key).Owner, rand.Text())}
	if recreated && !s.PlanNotes {
		// If this fails, the object is deleted and created again.
		_ = d.client.PlanTransfer(ctx, spec.PlannedTransfer{Plan: plan, Kind: r.kind.specKind, Key: key, Owner: o.id})
	}
	return o, nil
}
