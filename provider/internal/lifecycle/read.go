package lifecycle

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/diag"
	"github.com/hashicorp/terraform-plugin-framework/resource"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/diagnostic"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/drift"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/ownership"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/placement"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/unmanaged"
)

// Read compares every director with the state. A value that all directors agree on becomes the attribute's. Where one
// differs, its director_status shows how.
func (r *clusterResource[Spec, State, M]) Read(ctx context.Context, req resource.ReadRequest,
	resp *resource.ReadResponse,
) {
	m := r.model()
	resp.Diagnostics.Append(req.State.Get(ctx, m)...)
	if resp.Diagnostics.HasError() {
		return
	}

	r.setIdentity(ctx, &resp.Diagnostics, resp.Identity, m.Key())
	if r.Run == nil {
		resp.Diagnostics.AddWarning(r.unableTo("Read"), "The provider's directors are not known until apply, so the "+
			"state was not refreshed.")
		return
	}

	r.impact.Refreshed()

	// A list result has no private state.
	var owner ownership.Owner
	if req.Private != nil {
		owner = ownership.Read(ctx, req.Private)
	}

	found := r.queryDirectors(ctx, m, owner)
	statuses := r.statusesOfUnread(&resp.Diagnostics, req.State.Schema.Type(), m, found.seen.Errs())
	if resp.Diagnostics.HasError() {
		return
	}
	allRead := len(statuses) == 0

	// Warn of what no plan can repair. An object that fails on some directors may still work on an unreachable one.
	r.addReadWarnings(&resp.Diagnostics, m, found.seen.Values())
	if allRead {
		r.addFailureWarning(&resp.Diagnostics, found.seen.Values())
	}

	// The resource stays in the state while a director that was not read may have the object. For an import, Terraform
	// reports that there is nothing to import.
	actual := existingSpecs(found.seen.Values())
	if len(actual) == 0 {
		certainlyGone := allRead && len(found.removed) == 0
		if certainlyGone || found.imported {
			resp.State.RemoveResource(ctx)
			return
		}
	}

	// Set the attributes from what the directors have.
	if found.imported {
		r.rejectHiddenImport(&resp.Diagnostics, found.key, actual)
		if resp.Diagnostics.HasError() {
			return
		}
		m.PrepareImport(actual, r.cluster.DirectorNames())
		m.Placement().SetDirectors(slices.Sorted(maps.Keys(actual)))
	}
	shown := m.Ignorable().get() // null for an import
	if len(actual) > 0 {
		m.FromSpecs(withoutPlaceholders(actual, m))
		shown = m.Ignorable().refresh(ctx, &resp.Diagnostics, resp.Private, shown, actual)
		r.followRename(m, found.seen.Values())
		r.addOutageWarning(ctx, &resp.Diagnostics, m, found.targets, found.seen)
		r.setIdentity(ctx, &resp.Diagnostics, resp.Identity, m.Key())
	}

	// Compare each director with these attributes.
	for name, seen := range found.seen.Values() {
		statuses[name] = r.observedStatus(m, name, found.key, seen)
	}
	if !found.imported && len(actual) > 0 {
		r.showMissed(ctx, &resp.Diagnostics, m, found.targets, statuses)
		r.showStalePlacement(ctx, m, owner, statuses)
		r.showStage(ctx, m, found.targets, statuses)
		r.showPartnerDrift(ctx, m, found.targets, statuses)
		r.showUnmanaged(ctx, &resp.Diagnostics, m, found.targets, statuses)
		r.reverted.report(ctx, &resp.Diagnostics, responding(found.targets, found.seen))
	}
	for _, name := range found.removed {
		statuses[name] = m.Placement().StatusOn(name)
	}

	// An import does not require the object on any specific director.
	if found.imported {
		maps.DeleteFunc(statuses, func(name string, _ *placement.Status) bool {
			_, exists := actual[name]
			return !exists
		})
	}

	if resp.Private != nil {
		r.refreshOwner(ctx, resp, r.kind.id(m.Key()), found)
	}
	m.Placement().SetStatuses(statuses)
	m.Ignorable().set(shown)
	resp.Diagnostics.Append(resp.State.Set(ctx, m)...)
}

// reading is what a refresh finds on the directors of one object.
type reading[Spec any] struct {
	// key is the key in the prior state.
	key      string
	imported bool
	// targets are the directors that were queried, and behind those of them that missed the resource's last write.
	targets, behind []*cluster.Director
	// removed names the directors in the state that the provider block no longer has.
	removed []string
	seen    cluster.Outcomes[observation[Spec]]
}

// queryDirectors reads an object from its directors. An import does not specify them, so it queries all.
func (r *clusterResource[Spec, State, M]) queryDirectors(ctx context.Context, m M, o ownership.Owner) reading[Spec] {
	found := reading[Spec]{key: m.Key(), imported: m.Placement().Directors.IsNull()}

	names := m.Placement().DirectorNames()
	if found.imported {
		names = r.cluster.DirectorNames()
	}
	found.targets, found.removed = r.cluster.Find(names)
	found.behind = selectDirectors(found.targets, func(d *cluster.Director) bool {
		return missedLastWrite(m.Placement().StatusOn(d.Name))
	})

	found.seen = cluster.InParallel(ctx, found.targets, func(ctx context.Context, d *cluster.Director) (observation[Spec], error) {
		if found.imported {
			return r.kind.read(ctx, d, found.key)
		}
		seen, err := r.readNamed(ctx, d, found.key, o)
		if seen.etag != "" {
			seen = seen.revealed(m.ToSpec(d.Name))
		}
		return seen, err
	})
	return found
}

func missedLastWrite(s *placement.Status) bool { return s != nil && s.State == placement.NotApplied }

// statusesOfUnread returns the status on each director that could not be read but is allowed to be absent. It reports the
// other failures as errors.
func (r *clusterResource[Spec, State, M]) statusesOfUnread(diags *diag.Diagnostics, schemaType attr.Type, m M,
	errs map[string]error,
) map[string]*placement.Status {
	statuses := map[string]*placement.Status{}
	failed := map[string]error{}
	for name, err := range errs {
		before := m.Placement().StatusOn(name)
		newHost := r.statusOfNewHost(err, before)

		switch {
		case newHost != nil:
			statuses[name] = newHost
		case !client.IsUnreachable(err) || r.cluster.OnUnreachable == cluster.UnreachableIsError:
			failed[name] = err
		case missedLastWrite(before):
			// The state has to remember that the director lacks the last change.
			statuses[name] = before
		default:
			statuses[name] = &placement.Status{State: placement.Unreachable}
		}
	}

	r.addErrors(diags, schemaType, m, "Read", failed)
	if diags.HasError() {
		return nil
	}

	for _, name := range slices.Sorted(maps.Keys(statuses)) {
		if err := errs[name]; client.IsUnreachable(err) {
			diags.AddWarning("Director Unreachable", fmt.Sprintf("director %s: %s", name, diagnostic.UnreachableText(err)))
		}
	}
	return statuses
}

// observedStatus compares the object on one director with the model. priorKey is the key that it was looked up by.
func (r *clusterResource[Spec, State, M]) observedStatus(m M, director, priorKey string, seen observation[Spec]) *placement.Status {
	if !seen.exists {
		return &placement.Status{State: placement.Missing}
	}

	outsideSpec := append(r.nameDrift(cmp.Or(seen.key, priorKey), m.Key()), seen.kernelDrift...)
	if text := drift.Describe(seen.spec, m.ToSpec(director), outsideSpec); text != "" {
		return &placement.Status{State: placement.Drifted, Drift: text}
	}
	return &placement.Status{State: placement.InSync}
}

// refreshOwner makes sure that the resource has an owner ID, and records the owners that its next write replaces. Only an
// apply changes ownership on the directors.
func (r *clusterResource[Spec, State, M]) refreshOwner(ctx context.Context, resp *resource.ReadResponse, id cluster.ObjectID,
	found reading[Spec],
) {
	o := ownership.Ensure(ctx, &resp.Diagnostics, resp.Private)
	unmanaged.Claim(ctx, &resp.Diagnostics, responding(found.targets, found.seen), id, o.ID, management(found.imported))

	if found.imported {
		o.ImportedFrom = ownership.CurrentOwners(ctx, found.targets, id)
		o.Save(ctx, &resp.Diagnostics, resp.Private)
	} else if inherited := o.Inherited(ctx, found.targets, found.behind, id); inherited != nil {
		o.ImportedFrom = append(o.ImportedFrom, inherited...)
		o.Save(ctx, &resp.Diagnostics, resp.Private)
	}
}
