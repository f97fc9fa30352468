package lifecycle

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework/diag"
	"github.com/hashicorp/terraform-plugin-framework/path"
	"github.com/hashicorp/terraform-plugin-framework/resource"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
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

	// Query the object's directors. An import does not specify them, so it queries all.
	imported := m.Placement().Directors.IsNull()
	names := m.Placement().DirectorNames()
	if imported {
		names = r.cluster.DirectorNames()
	}
	targets, gone := r.cluster.Find(names)
	key, o := m.Key(), ownership.Owner{}
	if req.Private != nil { // a list result has no private state
		o = ownership.Read(ctx, req.Private)
	}
	seen := cluster.InParallel(ctx, targets, func(ctx context.Context, d *cluster.Director) (observation[Spec], error) {
		if imported {
			return r.kind.read(ctx, d, key)
		}
		return r.readNamed(ctx, d, key, o)
	})

	// Separate failures from directors that on_unreachable allows to be absent.
	statuses, failed := map[string]*placement.Status{}, map[string]error{}
	for name, err := range seen.Errs() {
		if status := r.statusOfNewHost(err, m.Placement().StatusOn(name)); status != nil {
			statuses[name] = status
			continue
		}
		if !client.IsUnreachable(err) || r.cluster.OnUnreachable == cluster.UnreachableIsError {
			failed[name] = err
			continue
		}
		statuses[name] = &placement.Status{State: placement.Unreachable}
		if before := m.Placement().StatusOn(name); before != nil && before.State == placement.NotApplied {
			statuses[name] = before // it still lacks the last change
		}
	}
	r.addErrors(&resp.Diagnostics, req.State.Schema.Type(), m, "Read", failed)
	if resp.Diagnostics.HasError() {
		return
	}
	for _, name := range slices.Sorted(maps.Keys(statuses)) {
		if !client.IsUnreachable(seen[name].Err) {
			continue
		}
		resp.Diagnostics.AddWarning("Director Unreachable",
			fmt.Sprintf("director %s: %s", name, diagnostic.UnreachableText(seen[name].Err)))
	}

	// Warn of what no plan can repair.
	r.addReadWarnings(&resp.Diagnostics, m, seen.Values())
	if len(statuses) == 0 { // otherwise the object may work on an unreachable director
		r.addFailureWarning(&resp.Diagnostics, seen.Values())
	}

	// Set the attributes from what the directors have.
	behind := slices.DeleteFunc(slices.Clone(targets), func(d *cluster.Director) bool {
		before := m.Placement().StatusOn(d.Name)
		return before == nil || before.State != placement.NotApplied
	})
	actual := existingSpecs(seen.Values())
	if len(actual) == 0 && len(statuses) == 0 && len(gone) == 0 {
		resp.State.RemoveResource(ctx)
		return
	}
	if imported {
		if len(actual) == 0 {
			resp.State.RemoveResource(ctx) // Terraform reports that there is nothing to import
			return
		}
		m.PrepareImport(actual, r.cluster.DirectorNames())
		m.Placement().SetDirectors(slices.Sorted(maps.Keys(actual)))
	}
	shown := m.Ignorable().get() // null for an import
	if len(actual) > 0 {
		m.FromSpecs(actual)
		shown = m.Ignorable().refresh(ctx, &resp.Diagnostics, resp.Private, shown, actual)
		r.followRename(m, seen.Values())
		r.addOutageWarning(ctx, &resp.Diagnostics, m, targets, seen)
		r.setIdentity(ctx, &resp.Diagnostics, resp.Identity, m.Key())
	}

	// Compare each director with these attributes.
	for name, o := range seen.Values() {
		switch {
		case !o.exists && imported:
			// The object is not on this director, and an import does not require it on any specific one.
		case !o.exists:
			statuses[name] = &placement.Status{State: placement.Missing}
		default:
			statuses[name] = &placement.Status{State: placement.InSync}
			o.kernelDrift = append(r.nameDrift(cmp.Or(o.key, key), m.Key()), o.kernelDrift...)
			if text := drift.Describe(o.spec, m.ToSpec(name), o.kernelDrift); text != "" {
				statuses[name] = &placement.Status{State: placement.Drifted, Drift: text}
			}
		}
	}
	if !imported && len(actual) > 0 {
		r.addAdvice(ctx, &resp.Diagnostics, m, targets)
		r.showMissed(ctx, &resp.Diagnostics, m, targets, statuses)
		r.showStalePlacement(ctx, m, o, statuses)
		r.showUnmanaged(ctx, &resp.Diagnostics, m, targets, statuses)
	}
	for _, name := range gone {
		statuses[name] = m.Placement().StatusOn(name)
	}

	// Make sure that the resource has an owner id. An import takes ownership at its first write.
	if resp.Private != nil { // a list result has no private state
		o := ownership.Ensure(ctx, &resp.Diagnostics, resp.Private)
		unmanaged.Claim(ctx, &resp.Diagnostics, responding(targets, seen), r.kind.id(m.Key()), o.ID, management(imported))
		if imported {
			o.ImportedFrom = ownership.CurrentOwners(ctx, targets, r.kind.id(m.Key()))
			o.Save(ctx, &resp.Diagnostics, resp.Private)
		} else if inherited := o.Inherited(ctx, targets, behind, r.kind.id(m.Key())); inherited != nil {
			o.ImportedFrom = append(o.ImportedFrom, inherited...)
			o.Save(ctx, &resp.Diagnostics, resp.Private)
		}
	}
	if imported {
		maps.DeleteFunc(statuses, func(name string, _ *placement.Status) bool { _, exists := actual[name]; return !exists })
	}
	m.Placement().SetStatuses(statuses)
	m.Ignorable().set(shown)
	resp.Diagnostics.Append(resp.State.Set(ctx, m)...)
}

// addReadWarnings adds the warnings that the snapshots led to.
func (r *clusterResource[Spec, State, M]) addReadWarnings(diags *diag.Diagnostics, m M,
	seen map[string]observation[Spec],
) {
	var c diagnostic.List
	for _, name := range slices.Sorted(maps.Keys(seen)) {
		var texts []string
		for _, w := range r.kind.render(m, seen[name].warnings) {
			texts = append(texts, w.Detail)
		}
		if texts != nil {
			c.Add(name, path.Empty(), joinSentences(texts...))
		}
	}
	c.AddWarnings(diags, r.kind.Title+" Needs Attention", "")
}

// addOutageWarning warns of an object that does not serve its clients. It uses the snapshots that Read has fetched.
func (r *clusterResource[Spec, State, M]) addOutageWarning(ctx context.Context, diags *diag.Diagnostics, m M,
	targets []*cluster.Director, seen cluster.Outcomes[observation[Spec]],
) {
	if r.kind.Outage == nil {
		return
	}
	snapshots := serving.Cluster{}
	for name, s := range cluster.Snapshots(ctx, targets) {
		snapshots[name] = s.Value
		if key := seen[name].Value.key; key != "" && key != m.Key() {
			snapshots[name] = nil // a partial rename: the object exists under another key
		}
	}
	var condition string
	var w spec.Warning
	r.judge.use(snapshots, func(j *serving.Judge) { condition, w = r.kind.Outage(j, m.Key()) })
	if condition != "" {
		for _, shown := range r.kind.render(m, spec.Warnings{w}) {
			// Terraform folds warnings with equal summaries, so the summary names the object.
			diags.AddWarning(r.kind.Title+" "+m.Key()+" "+condition, shown.Detail)
		}
	}
}

// addFailureWarning warns of an object that fails on every director that has it. A single director cannot detect that,
// because it knows only itself.
func (r *clusterResource[Spec, State, M]) addFailureWarning(diags *diag.Diagnostics,
	seen map[string]observation[Spec],
) {
	var c diagnostic.List
	var consequence string
	for _, name := range slices.Sorted(maps.Keys(seen)) {
		switch o := seen[name]; {
		case !o.exists:
		case o.failure == "":
			return
		default:
			c.Add(name, path.Empty(), o.failure)
			consequence = o.consequence
		}
	}
	c.AddWarnings(diags, r.kind.Title+" Fails on Every Director", consequence)
}
