package impact

import (
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// holdersOf returns the other services that have a port which a virtual server is planned to get.
func (p *Plan) holdersOf(ctx context.Context, c Change[spec.VirtualServer]) []poolID {
	directors := map[string][]string{}
	for director, after := range c.After {
		before, existed := c.Before[director]
		if existed && spec.Equal(before.Spec, after) {
			continue
		}

		for name, other := range c.Snapshots[director].VirtualServers {
			isOther := name != c.Key && name != before.Key
			if isOther && holds(&other.Spec, other.Status, &after) && p.stillHolds(ctx, poolID{director, name}, &after) {
				directors[name] = append(directors[name], director)
			}
		}
	}

	// A backup that catches up with a finished cutover has no traffic to lose, and a second apply completes it.
	var holders []poolID
	for _, name := range slices.Sorted(maps.Keys(directors)) {
		everywhere := len(directors[name]) == len(c.After)
		for _, director := range directors[name] {
			if everywhere || serving.Carries(c.Snapshots[director], name) {
				holders = append(holders, poolID{director, name})
			}
		}
	}
	return holders
}

// holds reports whether a service has a port of another one, in its stored form or in the form that still runs.
func holds(service *spec.VirtualServer, status spec.VirtualServerState, wanted *spec.VirtualServer) bool {
	return sharePorts(service, wanted) || status.StagedEndpoint == wanted.Endpoint()
}

// stillHolds reads a holder again during an apply, which may have moved it since the snapshot.
func (p *Plan) stillHolds(ctx context.Context, id poolID, wanted *spec.VirtualServer) bool {
	if !p.cluster.HasWritten() {
		return true
	}

	// The write reports a director that does not respond.
	service, err := p.cluster.Directors[id.director].Client.VirtualServers().Get(ctx, id.service)
	return err == nil && holds(&service.Spec, service.Status.VirtualServerState, wanted)
}

func sharePorts(a, b *spec.VirtualServer) bool {
	return a.Identity() == b.Identity() || len(a.PortConflict(b, "")) > 0
}

// contestedPorts describes the ports that a service wants from their holder.
func contestedPorts(holder, wanted *spec.VirtualServer) string {
	hasSeveral := holder.HasAdditionalPorts() || wanted.HasAdditionalPorts()
	if ports, overlaps := wanted.SharedPorts(holder); overlaps && hasSeveral {
		return fmt.Sprintf("%s port %s of %s", wanted.Protocol, ports, wanted.Address)
	}
	return wanted.Endpoint()
}

// rejectsServers reports whether a present real server does not fit the planned form of its service, as with "dr" and another
// port. The director then keeps the present form running.
func rejectsServers(planned *spec.VirtualServer, present spec.VirtualServerSnapshot) bool {
	for key, server := range present.RealServers {
		if address, err := netip.ParseAddrPort(key); err == nil && len(planned.Admit(address, server.Spec)) > 0 {
			return true
		}
	}
	return false
}
