package ipvs

import (
	"context"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
)

// A plan cannot warn of the loss of the last server if it does not know the weights, so an update does.

func afterServerUpdate(ctx context.Context, d *cluster.Director, key string, v spec.RealServer) diag.Diagnostics {
	if v.Weight > 0 {
		return nil
	}
	return warnIfEmptied(ctx, d, cluster.NameIn(key))
}

func afterGroupUpdate(ctx context.Context, d *cluster.Director, service string, v spec.RealServerGroup) diag.Diagnostics {
	if v.Discovery != nil || hasWeight(v) {
		return nil
	}
	return warnIfEmptied(ctx, d, service)
}

func warnIfEmptied(ctx context.Context, d *cluster.Director, name string) (diags diag.Diagnostics) {
	// A stage keeps the previous servers until a later write of the apply.
	service, err := d.Client.VirtualServers().Get(ctx, name)
	if err != nil || service.Status.LiveWeight > 0 || !service.Status.StagedUntil.IsZero() {
		return nil
	}

	// A server with weight may only await its first check.
	if servers, err := client.Of(d.Client, spec.RealServerGroupKind).Get(ctx, name); err != nil || hasWeight(servers.Spec) {
		return nil
	}

	diags.AddWarning("An Update Takes Out the Last Server of Virtual Server "+name, "No real server has a weight above 0. Until one "+
		"does, new connections fail, or go to the sorry server if there is one.")
	return diags
}

func hasWeight(group spec.RealServerGroup) bool {
	for _, server := range group.Servers {
		if server.Weight > 0 {
			return true
		}
	}
	return false
}
