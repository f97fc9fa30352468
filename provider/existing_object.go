package provider

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework/diag"
	"github.com/hashicorp/terraform-plugin-framework/resource"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// warnOfExisting warns of a planned create of an object that directors have already, unless the plan passes it on. It
// is no error at plan: a resource that is planned later, another configuration and a lost state all look the same to
// the provider. The apply refuses the create before it changes anything.
func (r *clusterResource[Spec, State, M]) warnOfExisting(ctx context.Context, resp *resource.ModifyPlanResponse, m M,
	directors []*director,
) {
	id := r.kind.id(m.key())
	var on []string
	for _, d := range directors {
		s, err := d.snapshot(ctx)
		if err != nil {
			continue
		}
		if _, exists := r.kind.find(s, id.key); exists && !r.transfers.mayCreate(d, s, id) {
			on = append(on, d.name)
		}
	}
	if on != nil {
		// Terraform merges warnings of the same summary, so each object has its own.
		resp.Diagnostics.AddWarning(fmt.Sprintf("%s %s Exists Already", r.kind.title, id.key), fmt.Sprintf(
			"%s %q is on %s already. Unless this plan destroys the resource that has it, the apply refuses it, and "+
				"changes nothing of it.\n\n%s",
			r.kind.specKind, id.key, strings.Join(slices.Sorted(slices.Values(on)), ", "), r.importBlock(id.key)))
	}
}

// addExistsError reports an object that the directors have already, how it differs, and how to import it.
func (r *clusterResource[Spec, State, M]) addExistsError(ctx context.Context, diags *diag.Diagnostics, m M, verb string,
	taken []*director,
) {
	rivals := inParallel(ctx, taken, func(ctx context.Context, d *director) (bool, error) {
		seen, err := r.kind.read(ctx, d, m.key())
		return slices.ContainsFunc(seen.kernelDrift, func(d spec.Drift) bool { return d.Field == ownerField }), err
	}).values()
	found := inParallel(ctx, taken, func(ctx context.Context, d *director) (string, error) {
		object, err := r.kind.collection(d.client).Get(ctx, m.key())
		if err != nil {
			return "", err
		}
		if parts := diffSpecs(object.Spec, m.toSpec(d.name)); len(parts) > 0 {
			return strings.Join(parts, "; "), nil
		}
		return "the same as here", nil
	})
	var text strings.Builder
	fmt.Fprintf(&text, "%s %q exists already, and this resource did not make it:\n", r.kind.specKind, m.key())
	for _, name := range slices.Sorted(maps.Keys(found)) {
		what := found[name].value
		if err := found[name].err; err != nil {
			what = err.Error()
		}
		fmt.Fprintf(&text, "  on %s: %s\n", name, what)
	}
	text.WriteString("\nTwo owners would undo each other's changes. ")
	if verb == "Create" {
		text.WriteString(r.importBlock(m.key()))
		if slices.Contains(slices.Collect(maps.Values(rivals)), true) {
			fmt.Fprintf(&text, "What is %[1]s of this configuration goes out of the state in the same "+
				"apply:\n\nremoved {\n  from = %[1]s.NAME\n  lifecycle {\n    destroy = false\n  }\n}\n\n",
				r.kind.alternative)
		}
	}
	text.WriteString("With adopt_existing = true in the provider it is taken over, too, and overwritten.")
	diags.AddError(r.unableTo(verb), text.String())
}

// importBlock returns the text that tells how to import an object.
func (r *clusterResource[Spec, State, M]) importBlock(key string) string {
	return fmt.Sprintf("If it belongs to no other configuration, take it over: add this block, with the address of "+
		"this resource, and apply again.\n\nimport {\n  to = %s.%s\n  id = %q\n}\n\n",
		r.kind.typeName, resourceLabel(key), key)
}

// resourceLabel returns a resource name made from the key of an object.
func resourceLabel(key string) string {
	return strings.NewReplacer(".", "_", "/", "_", ":", "_", "[", "", "]", "").Replace(key)
}

// mayCreate reports whether a create may take over an object that the director has already.
func (p *plannedTransfers) mayCreate(d *director, s *spec.Snapshot, id objectID) bool {
	service, _, _ := strings.Cut(id.key, "/")
	if id.kind == spec.KindRealServerGroup && !s.VirtualServers[service].RealServerGroup {
		for address := range s.VirtualServers[service].RealServers {
			if !p.mayCreate(d, s, objectID{spec.KindRealServer, joinKey(service, address)}) {
				return false
			}
		}
		return true
	}
	return s.Ownerships.Get(id.kind, id.key).Released || p.mayUngroup(d, s, id) ||
		p.awaitTransfer(d.name, id)
}

// mayUngroup reports whether a real server may be created by itself although a group owns all servers of its virtual
// server.
func (p *plannedTransfers) mayUngroup(d *director, s *spec.Snapshot, id objectID) bool {
	service, _, _ := strings.Cut(id.key, "/")
	if id.kind != spec.KindRealServer || !s.VirtualServers[service].RealServerGroup {
		return false
	}
	group := objectID{spec.KindRealServerGroup, service}
	// Once the apply is under way, the director decides.
	return p.cluster.hasWritten() || s.Ownerships.Get(group.kind, group.key).Released ||
		p.awaitTransfer(d.name, group)
}
