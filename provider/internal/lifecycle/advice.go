package lifecycle

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
)

// addAdvice reports what an object on several directors is not protected against. It uses the snapshots that Read has fetched.
func (r *clusterResource[Spec, State, M]) addAdvice(ctx context.Context, diags *diag.Diagnostics, m M,
	targets []*cluster.Director,
) {
	if r.kind.Advice == nil || len(targets) < 2 {
		return
	}

	snapshots := cluster.Snapshots(ctx, targets).Values()
	if len(snapshots) == 0 {
		return
	}

	object := r.kind.specKind().Named(m.Key())
	first := slices.Min(slices.Collect(maps.Keys(snapshots)))

	var lines []string
	for _, shown := range r.kind.render(m, r.kind.Advice(snapshots[first], object)) {
		lines = append(lines, object.String()+": "+shown.Detail)
	}

	// The summary names no object, so that Terraform merges these warnings and a large plan stays short.
	if lines != nil {
		diags.AddWarning(r.kind.Title+" Is Not Fully Protected", strings.Join(lines, "\n\n"))
	}
}
