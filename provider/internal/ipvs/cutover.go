package ipvs

import (
	"context"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/impact"
)

func serviceCutover(ctx context.Context, p *impact.Plan, c impact.Change[spec.VirtualServer]) diag.Diagnostics {
	return p.CheckServiceCutover(ctx, c)
}

func groupCutover(ctx context.Context, p *impact.Plan, c impact.Change[spec.RealServerGroup]) diag.Diagnostics {
	return p.CheckServersCutover(ctx, c)
}

func serverCutover(ctx context.Context, p *impact.Plan, c impact.Change[spec.RealServer]) diag.Diagnostics {
	return p.CheckServersCutover(ctx, asGroup(c))
}
