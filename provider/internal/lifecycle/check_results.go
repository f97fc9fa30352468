package lifecycle

import (
	"context"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/lvs-director/terraform-provider-lvs/provider/internal/checkresult"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
)

// reportChecks warns if the checks of an object fail after a write.
func (r *clusterResource[Spec, State, M]) reportChecks(ctx context.Context, diags *diag.Diagnostics, w *write[Spec], key string,
	directors []*cluster.Director,
) {
	if r.kind.CheckResults == nil || diags.HasError() {
		return
	}

	responses := map[string]checkresult.Results{}
	for director, results := range w.checkResults.Range {
		responses[director.(string)] = results.(checkresult.Results)
	}

	diags.Append(r.checks.Report(ctx, checkresult.Write{
		Object:    r.kind.specKind().Named(key),
		Directors: directors,
		Responses: responses,
		Read: func(ctx context.Context, d *cluster.Director) (checkresult.Results, error) {
			object, err := r.kind.collection(d.Client).Get(ctx, key)
			if err != nil {
				return nil, err
			}
			return r.kind.CheckResults(key, object), nil
		},
	})...)
}
