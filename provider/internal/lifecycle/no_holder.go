package lifecycle

import (
	"context"
	"fmt"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/wait"
)

// warnOfNoHolder reports a write after which no director can hold the VIPs. It is no error, because a VIP may precede its service.
func (r *clusterResource[Spec, State, M]) warnOfNoHolder(ctx context.Context, diags *diag.Diagnostics, w *write[Spec], m M,
	directors []*cluster.Director,
) {
	if r.kind.Ineligible == nil || w.eligible.Load() || len(directors) == 0 || diags.HasError() {
		return
	}

	// The responses may predate the effect of the write.
	wait.For{What: "the write of " + m.Key() + " to take effect", Directors: cluster.Names(directors), Limit: serving.MoveTime}.Sleep(ctx)
	objects := cluster.InParallel(ctx, directors, func(ctx context.Context, d *cluster.Director) (*spec.Object[Spec, State], error) {
		return r.kind.collection(d.Client).Get(ctx, m.Key())
	}).Values()

	var reasons []string
	for _, d := range directors {
		object, read := objects[d.Name]
		if !read || r.kind.Ineligible(object) == "" {
			return
		}
		reasons = append(reasons, fmt.Sprintf("on %s, %s", d.Name, r.kind.Ineligible(object)))
	}

	warning := spec.Warning{
		Code:    spec.WarningNotServed,
		Message: "The change is applied, but none of these directors can hold the VIPs: " + strings.Join(reasons, "; "),
	}
	for _, shown := range r.kind.render(m, spec.Warnings{warning}) {
		diags.AddWarning(r.kind.Title+" "+m.Key()+" Cannot Be Active on Any Director", shown.Detail)
	}
}
