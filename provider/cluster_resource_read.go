package provider

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework/diag"
	"github.com/hashicorp/terraform-plugin-framework/path"
	"github.com/hashicorp/terraform-plugin-framework/resource"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
)

// Read compares every director with the state. A value that all directors agree on becomes the attribute's. Where one
// differs, its director_status says how.
func (r *clusterResource[Spec, State, M]) Read(ctx context.Context, req resource.ReadRequest,
	resp *resource.ReadResponse,
) {
	m := r.model()
	resp.Diagnostics.Append(req.State.Get(ctx, m)...)
	if resp.Diagnostics.HasError() {
		return
	}
	r.setIdentity(ctx, &resp.Diagnostics, resp.Identity, m.key())
	if r.providerRun == nil {
		resp.Diagnostics.AddWarning(r.unableTo("Read"), "The provider's directors are not known before the apply: "+
			"the state is taken as it is.")
		return
	}

	// Ask the directors of the object. An import does not say which these are, so it asks all.
	imported := m.placement().Directors.IsNull()
	names := m.placement().directorNames()
	if imported {
		names = r.cluster.directorNames()
	}
	targets, gone := r.cluster.find(names)
	key, o := m.key(), owner{}
	if req.Private != nil { // a list result has no private state
		o = readOwner(ctx, req.Private)
	}
	seen := inParallel(ctx, targets, func(ctx context.Context, d *director) (observation[Spec], error) {
		if imported {
			return r.kind.read(ctx, d, key)
		}
		return r.readNamed(ctx, d, key, o)
	})

	// Separate failures from directors that on_unreachable allows to be absent.
	statuses, failed := map[string]*directorStatus{}, map[string]error{}
	for name, err := range seen.errs() {
		if isUndetermined(err) {
			statuses[name] = &directorStatus{state: unreachable} // so that the apply finds something to do there
			continue
		}
		if !client.IsUnreachable(err) || r.cluster.onUnreachable == unreachableIsError {
			failed[name] = err
			continue
		}
		statuses[name] = &directorStatus{state: unreachable}
		if before := m.placement().statusOn(name); before != nil && before.state == notApplied {
			statuses[name] = before // it still lacks the last change
		}
	}
	r.addErrors(&resp.Diagnostics, req.State.Schema.Type(), m, "Read", failed)
	if resp.Diagnostics.HasError() {
		return
	}
	for _, name := range slices.Sorted(maps.Keys(statuses)) {
		if isUndetermined(seen[name].err) {
			continue
		}
		resp.Diagnostics.AddWarning("Director Unreachable",
			fmt.Sprintf("director %s: %s", name, unreachableText(seen[name].err)))
	}

	// Warn of what no plan can repair.
	r.addReadWarnings(&resp.Diagnostics, m, seen.values())
	if len(statuses) == 0 { // otherwise the object may work on a director that does not answer
		r.addFailureWarning(&resp.Diagnostics, seen.values())
	}

	// Set the attributes from what the directors have.
	actual := existingSpecs(seen.values())
	if len(actual) == 0 && len(statuses) == 0 && len(gone) == 0 {
		resp.State.RemoveResource(ctx)
		return
	}
	if imported {
		if len(actual) == 0 {
			resp.State.RemoveResource(ctx) // Terraform reports that there is nothing to import
			return
		}
		m.prepareImport(actual, r.cluster.directorNames())
		m.placement().setDirectors(slices.Sorted(maps.Keys(actual)))
	}
	shown := m.ignorable().get() // null for an import
	if len(actual) > 0 {
		m.fromSpecs(actual)
		shown = m.ignorable().refresh(ctx, &resp.Diagnostics, resp.Private, shown, actual)
		r.followRename(m, seen.values())
		r.setIdentity(ctx, &resp.Diagnostics, resp.Identity, m.key())
	}

	// Compare each director with these attributes.
	for name, o := range seen.values() {
		switch {
		case !o.exists && imported:
			// The object is not on this director, and an import asks for it on none in particular.
		case !o.exists:
			statuses[name] = &directorStatus{state: missing}
		default:
			statuses[name] = &directorStatus{state: inSync}
			o.kernelDrift = append(r.nameDrift(cmp.Or(o.key, key), m.key()), o.kernelDrift...)
			if text := describeDrift(o.spec, m.toSpec(name), o.kernelDrift); text != "" {
				statuses[name] = &directorStatus{state: drifted, drift: text}
			}
		}
	}
	for _, name := range gone {
		statuses[name] = m.placement().statusOn(name)
	}

	// Make sure that the resource has an owner id. An import takes ownership at its first write.
	if resp.Private != nil { // a list result has no private state
		o := ensureOwner(ctx, &resp.Diagnostics, resp.Private)
		if imported {
			o.importedFrom = currentOwners(ctx, targets, r.kind.id(m.key()))
			o.save(ctx, &resp.Diagnostics, resp.Private)
		}
	}
	if imported {
		maps.DeleteFunc(statuses, func(name string, _ *directorStatus) bool { _, there := actual[name]; return !there })
	}
	m.placement().setStatuses(statuses)
	m.ignorable().set(shown)
	resp.Diagnostics.Append(resp.State.Set(ctx, m)...)
}

// addReadWarnings adds the warnings that the snapshots led to.
func (r *clusterResource[Spec, State, M]) addReadWarnings(diags *diag.Diagnostics, m M,
	seen map[string]observation[Spec],
) {
	var c directorDiagnostics
	for _, name := range slices.Sorted(maps.Keys(seen)) {
		var texts []string
		for _, w := range unanswered(m, seen[name].warnings) {
			texts = append(texts, w.String())
		}
		if texts != nil {
			c.add(name, path.Empty(), strings.Join(texts, " "))
		}
	}
	c.addWarnings(diags, r.kind.title+" Is Not As Usual", "")
}

// addFailureWarning warns of an object that fails on every director that has it. A single director cannot tell, because
// it knows only itself.
func (r *clusterResource[Spec, State, M]) addFailureWarning(diags *diag.Diagnostics,
	seen map[string]observation[Spec],
) {
	var c directorDiagnostics
	var consequence string
	for _, name := range slices.Sorted(maps.Keys(seen)) {
		switch o := seen[name]; {
		case !o.exists:
		case o.failure == "":
			return
		default:
			c.add(name, path.Empty(), o.failure)
			consequence = o.consequence
		}
	}
	c.addWarnings(diags, r.kind.title+" Fails On Every Director", consequence)
}
