package impact

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/diagnostic"
)

// maxListed is how many servers a warning names.
const maxListed = 10

// connections returns the open connections of a real server on a director, or 0 if the director does not respond.
// Snapshots have no counters, so it reads the director's status, once per plan.
func (p *Plan) connections(ctx context.Context, director string, of *pool, address string) uint64 {
	status, read := p.statuses[director]
	if !read {
		status, _ = p.cluster.Directors[director].Client.Status(ctx)
		p.statuses[director] = status
	}
	if status == nil {
		return 0
	}

	service := status.VirtualServers[of.name]
	server := service.RealServers[address]

	// The kernel counts UDP flows as inactive.
	if service.Identity.Protocol == spec.UDP || service.Identity.Protocol == "" {
		return server.ActiveConnections + server.InactiveConnections
	}
	return server.ActiveConnections
}

// newDrains returns the connections of the servers that leave and were not reported yet, by key.
func (p *Plan) newDrains() map[string]uint64 {
	most, sum := map[string]uint64{}, map[string]uint64{}
	for id, one := range p.pools {
		if len(one.released) == 0 {
			continue
		}

		// With connection sync, every director counts all connections. Without it, each active one counts its own.
		status := p.statuses[id.director]
		unsynced := status != nil && !receivesConnections(status, one)
		countsOwn := unsynced && serving.Carries(one.snapshot, one.name)

		for address, n := range one.released {
			key := cluster.JoinKey(one.name, address)
			if _, stays := one.weights[address]; stays || p.drained[key] {
				continue
			}

			if countsOwn {
				sum[key] += n
			}
			most[key] = max(most[key], sum[key], n)
		}
	}
	return most
}

// receivesConnections reports whether a director's counters for a pool include the connections of its partners.
func receivesConnections(status *spec.Status, of *pool) bool {
	if status.IPVSSettings.Backup != nil {
		return true
	}
	if !status.DerivedSync.Receives() {
		return false
	}

	derivesSync := spec.Desired{VRRPInstances: spec.Specs(of.snapshot.VRRPInstances)}.DerivesSync()
	return derivesSync(of.snapshot.VirtualServers[of.name].Spec)
}

// drainWarning reports the servers that leave, if they have connections. Terraform folds warnings with equal
// summaries, so each summary has either a name or a running total.
func (p *Plan) drainWarning() (diags diag.Diagnostics) {
	servers := p.newDrains()
	connections := total(servers)
	if connections == 0 {
		return nil
	}

	keys := slices.Sorted(maps.Keys(servers))
	what := fmt.Sprintf("%d Servers", len(keys))
	if len(keys) == 1 {
		what = "Server " + keys[0]
	} else if len(p.drained) > 0 {
		what = fmt.Sprintf("%d More Servers (%d in Total)", len(keys), len(keys)+len(p.drained))
	}

	for _, key := range keys {
		p.drained[key] = true
	}

	summary := fmt.Sprintf("This Plan Removes %s With %d Connection", what, connections)
	if connections > 1 {
		summary += "s"
	}
	if len(keys) == 1 {
		summary += " From Its Resource"
	} else {
		summary += " From Their Resources"
	}

	diags.AddWarning(summary, fmt.Sprintf("Unless a resource in this plan has the same virtual server, address and port, the apply "+
		"drains %s, and connections that are still open after drain_timeout break.", listServers(keys)))
	return diags
}

// listServers names at most maxListed servers.
func listServers(keys []string) string {
	if more := len(keys) - maxListed; more > 0 {
		keys = append(keys[:maxListed:maxListed], fmt.Sprintf("%d more", more))
	}
	return diagnostic.JoinNames(keys)
}

func total(connections map[string]uint64) (sum uint64) {
	for _, n := range connections {
		sum += n
	}
	return sum
}
