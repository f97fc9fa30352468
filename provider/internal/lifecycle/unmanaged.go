package lifecycle

import (
	"context"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/placement"
)

// showUnmanaged reports objects without a resource. A plan differs only through a resource, so the first one that is read shows them.
func (r *clusterResource[Spec, State, M]) showUnmanaged(ctx context.Context, diags *diag.Diagnostics, m M, targets []*cluster.Director,
	statuses map[string]*placement.Status,
) {
	read := selectDirectors(targets, func(d *cluster.Director) bool { return statuses[d.Name].WasRead() })

	drift := r.unmanaged.Report(ctx, diags, r.cluster.OnUnmanaged, read, r.kind.id(m.Key()))
	if drift != "" {
		statuses[read[0].Name] = statuses[read[0].Name].WithDrift(drift)
	}
}

// responding returns the directors that were read.
func responding[T any](targets []*cluster.Director, seen cluster.Outcomes[T]) []*cluster.Director {
	return selectDirectors(targets, func(d *cluster.Director) bool { return seen[d.Name].Err == nil })
}

func management(imported bool) spec.Management {
	if imported {
		return spec.ManagedByImport
	}
	return spec.ManagedInState
}
