package ipvs

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/impact"
)

// serviceImpact warns of a change that takes a service away from where clients reach it. No other change breaks
// connections: IPVS keeps the server and the forwarding method of each open one.
func serviceImpact(_ context.Context, p *impact.Plan, c impact.Change[spec.VirtualServer]) (diags diag.Diagnostics) {
	p.AddService(c)
	if len(c.After) == 0 {
		return nil // Terraform shows a destroy
	}
	for _, director := range slices.Sorted(maps.Keys(c.Before)) {
		before := c.Before[director]
		name, from := "Virtual Server "+before.Key, before.Spec.Endpoint()
		// AddWarning drops the duplicates of other directors.
		switch after, stays := c.After[director]; {
		case !stays:
			if serving.Carries(c.Snapshots[director], before.Key) {
				diags.AddWarning(name+" Leaves Active Director "+director,
					fmt.Sprintf("Connections to %s through %s fail for as long as that director has the VIP.", from, director))
			}
		case !c.Known("name", "address", "port", "protocol", "firewall_mark", "family"):
			diags.AddWarning(name+" May Break Its Open Connections",
				fmt.Sprintf("Its name or endpoint is not known before the apply. Open connections break unless it stays at %s.", from))
		case c.Replaces:
			diags.AddWarning(name+" Breaks Its Open Connections", fmt.Sprintf("The name changes together with the endpoint, so "+
				"Terraform destroys the service at %s and creates one at %s, which serves once its servers are healthy. To avoid "+
				"that gap, rename it in a separate apply.", from, after.Endpoint()))
		case after.Endpoint() != from:
			diags.AddWarning(name+" Breaks Its Open Connections",
				fmt.Sprintf("The service moves from %s to %s, and clients have to reconnect there.", from, after.Endpoint()))
		}
	}
	return diags
}

func groupImpact(ctx context.Context, p *impact.Plan, c impact.Change[spec.RealServerGroup]) diag.Diagnostics {
	return p.AddServers(ctx, c, c.Known("servers"))
}

// serverImpact treats a real server as a group of one.
func serverImpact(ctx context.Context, p *impact.Plan, c impact.Change[spec.RealServer]) diag.Diagnostics {
	groupOf := func(key string, v spec.RealServer) spec.RealServerGroup {
		_, address, _ := strings.Cut(key, "/")
		return spec.RealServerGroup{Servers: map[string]spec.RealServer{address: v}}
	}
	group := impact.Change[spec.RealServerGroup]{Key: c.Key, Snapshots: c.Snapshots, Replaces: c.Replaces, Known: c.Known,
		Before: map[string]impact.Present[spec.RealServerGroup]{}, After: map[string]spec.RealServerGroup{}}
	for director, v := range c.Before {
		group.Before[director] = impact.Present[spec.RealServerGroup]{Key: v.Key, Spec: groupOf(v.Key, v.Spec)}
	}
	for director, v := range c.After {
		group.After[director] = groupOf(c.Key, v)
	}
	return p.AddServers(ctx, group, c.Known("address", "port", "weight"))
}
