package lifecycle

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework/diag"
	"github.com/hashicorp/terraform-plugin-framework/resource"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/drift"
)

// warnOfExisting warns of a planned create of an object that directors have already, unless the plan passes it on. It is not
// an error at plan: a resource that is planned later, another configuration and a lost state all look the same to the
// provider. The apply rejects the create before it changes anything.
func (r *clusterResource[Spec, State, M]) warnOfExisting(ctx context.Context, resp *resource.ModifyPlanResponse, m M,
	directors []*cluster.Director,
) {
	id := r.kind.id(m.Key())
	var on []string
	for _, d := range directors {
		s, err := d.Snapshot(ctx)
		if err != nil {
			continue
		}

		if _, exists := r.kind.find(s, id.Key); !exists {
			continue
		}

		mayTakeOver := r.isLeftOver(ctx, directors, d, id.Key) || r.transfers.MayCreate(ctx, d, s, id)
		if !mayTakeOver {
			on = append(on, d.Name)
		}
	}

	if on != nil {
		// Terraform merges warnings of the same summary, so each object has its own.
		resp.Diagnostics.AddWarning(fmt.Sprintf("%s %s Already Exists", r.kind.Title, id.Key), fmt.Sprintf(
			"%s %q already exists on %s. Unless this plan destroys the resource that owns it, the apply fails and leaves "+
				"the object unchanged.\n\n%s",
			r.kind.specKind(), id.Key, strings.Join(slices.Sorted(slices.Values(on)), ", "), r.importBlock(id.Key)))
	}
}

// addExistsError reports an object that the directors have already, how it differs, and how to import it.
func (r *clusterResource[Spec, State, M]) addExistsError(ctx context.Context, diags *diag.Diagnostics, m M, verb string,
	taken []*cluster.Director,
) {
	ownedByAlternative := cluster.InParallel(ctx, taken, func(ctx context.Context, d *cluster.Director) (bool, error) {
		seen, err := r.kind.read(ctx, d, m.Key())
		return slices.ContainsFunc(seen.kernelDrift, func(d spec.Drift) bool { return d.Field == drift.OwnerField }), err
	}).Values()

	found := cluster.InParallel(ctx, taken, func(ctx context.Context, d *cluster.Director) (string, error) {
		object, err := r.kind.collection(d.Client).Get(ctx, m.Key())
		if err != nil {
			return "", err
		}
		want := m.ToSpec(d.Name)
		if parts := drift.Diff(spec.Reveal(object.Spec, want, object.ETag), want); len(parts) > 0 {
			return strings.Join(parts, "; "), nil
		}
		return "identical to this configuration", nil
	})

	var text strings.Builder
	fmt.Fprintf(&text, "%s %q already exists, and this resource did not create it:\n", r.kind.specKind(), m.Key())
	for _, name := range slices.Sorted(maps.Keys(found)) {
		what := found[name].Value
		if err := found[name].Err; err != nil {
			what = err.Error()
		}
		fmt.Fprintf(&text, "  on %s: %s\n", name, what)
	}

	text.WriteString("\nTwo owners would undo each other's changes. ")
	if verb == "Create" {
		text.WriteString(r.importBlock(m.Key()))
		if slices.Contains(slices.Collect(maps.Values(ownedByAlternative)), true) {
			fmt.Fprintf(&text, "In the same apply, remove this configuration's %[1]s resources from the state:\n\n"+
				"removed {\n  from = %[1]s.NAME\n  lifecycle {\n    destroy = false\n  }\n}\n\n",
				r.kind.Alternative)
		}
	}
	text.WriteString("To adopt and overwrite it instead, set adopt_existing = true in the provider.")
	diags.AddError(r.unableTo(verb), text.String())
}

// importBlock returns the instructions for importing an object.
func (r *clusterResource[Spec, State, M]) importBlock(key string) string {
	return fmt.Sprintf("If another resource manages it, as in a second copy of a module, use another name or remove this resource: "+
		"after an import, it would overwrite the object. If no resource of any configuration does, import it: add this block, with the "+
		"address of this resource, and apply again.\n\nimport {\n  to = %s.%s\n  id = %q\n}\n\n",
		r.kind.TypeName, resourceLabel(key), key)
}

// resourceLabel returns a resource name made from the key of an object.
func resourceLabel(key string) string {
	return strings.NewReplacer(".", "_", "/", "_", ":", "_", "[", "", "]", "").Replace(key)
}
