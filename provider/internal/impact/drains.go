package impact

import (
	"context"
	"fmt"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/diagnostic"
)

// maxListed is how many servers a warning names.
const maxListed = 10

// isInUse reports whether a real server has open connections on a director that responds. Snapshots have no counters, so it reads
// the director's status, once per plan.
func (p *Plan) isInUse(ctx context.Context, director string, of *pool, address string) bool {
	status, read := p.statuses[director]
	if !read {
		status, _ = p.cluster.Directors[director].Client.Status(ctx)
		p.statuses[director] = status
	}
	if status == nil {
		return false
	}

	// The kernel counts UDP flows as inactive, and a firewall mark may cover them.
	v, server := of.snapshot.VirtualServers[of.name].Spec, status.VirtualServers[of.name].RealServers[address]
	mayHaveFlows := v.Protocol == spec.UDP || v.FirewallMark != 0
	return server.ActiveConnections > 0 || mayHaveFlows && server.InactiveConnections > 0
}

// newDrains returns the sorted keys of the servers in use that leave. It returns none once the plan has warned of any.
func (p *Plan) newDrains() (keys []string) {
	if p.warnedOfDrains {
		return nil
	}

	for _, one := range p.pools {
		for address, inUse := range one.released {
			if _, stays := one.weights[address]; inUse && !stays {
				keys = append(keys, cluster.JoinKey(one.name, address))
			}
		}
	}
	slices.Sort(keys)
	return slices.Compact(keys)
}

// drainWarning reports once that servers in use leave. It has no count, because Terraform may plan more of them later.
func (p *Plan) drainWarning() (diags diag.Diagnostics) {
	keys := p.newDrains()
	if keys == nil {
		return nil
	}
	p.warnedOfDrains = true

	diags.AddWarning("This Plan Removes Servers in Use From Their Resources", fmt.Sprintf("They include %s. Unless a resource in this plan "+
		"has the same virtual server, address and port, the apply drains them, and connections that are still open after "+
		"drain_timeout break.", listServers(keys)))
	return diags
}

// listServers names at most maxListed servers.
func listServers(keys []string) string {
	if more := len(keys) - maxListed; more > 0 {
		keys = append(keys[:maxListed:maxListed], fmt.Sprintf("%d more", more))
	}
	return diagnostic.JoinNames(keys)
}
