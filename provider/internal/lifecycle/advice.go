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
func (r *clusterResource[Spec, State, M]) addAdvice(ctx context.Context, diags *diag.Diagnostics, m M, targets []*cluster.Director) {
	if r.kind.Advice == nil || len(targets) < 2 {
		return
	}
	object, snapshots := r.kind.specKind().Named(m.Key()), cluster.Snapshots(ctx, targets).Values()
	if len(snapshots) == 0 {
		return
	}
	var lines []string
	for _, shown := range r.kind.render(m, r.kind.Advice(snapshots[slices.Min(slices.Collect(maps.Keys(snapshots)))], object)) {
		lines = append(lines, object.String()+": "+shown.Detail)
	}
	if lines != nil { // Terraform folds warnings with equal summaries, which keeps a large plan short
		diags.AddWarning(r.kind.Title+" Is Not Fully Protected", strings.Join(lines, "\n\n"))
	}
}
