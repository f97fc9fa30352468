package balance

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Without expire_nodest_conn, the kernel keeps the connections of a removed server in case it returns, and drops their packets. That
// saves TCP connections in a short failure. But a UDP sender with a fixed port, or any client of a deleted server, would stay there for
// minutes. So such a server is removed with the sysctl on, which expires the connections of all removed servers.

// idleTimeout is the kernel's default for TCP, and so how long a removed server can return to its connections. Those outweigh the
// flows of a UDP server, because a reset cannot be undone.
const idleTimeout = 15 * time.Minute

// orphans has the servers that have left the table without their connections. An entry ends when its server returns.
type orphans struct {
	// connections has when a server with open connections or persistent clients was removed. An entry lasts for idleTimeout.
	connections map[ipvs.DestinationKey]time.Time
	// flows has the UDP servers whose flows are to expire once connections is empty.
	flows map[ipvs.DestinationKey]ipvs.Destination
}

func destinationKey(op ipvs.Op) ipvs.DestinationKey {
	return ipvs.DestinationKey{Service: op.Service, Address: op.Server}
}

// mayExpireOrphans is false beside another program's services, whose connections would expire too.
func (b *Balancer) mayExpireOrphans() bool {
	return !b.expiresConnections() && b.mayChangeExpiry() && len(b.others)+len(b.observed.leftovers) == 0
}

// splitExpiringRemovals separates the removals that have to expire connections, and notes the orphans of the others.
func (b *Balancer) splitExpiringRemovals(ops []ipvs.Op, seen observation) (others, expiring []ipvs.Op) {
	b.orphans.forgetReturning(ops)

	desired := b.latestDesired()
	if desired == nil || !slices.ContainsFunc(ops, isRemoval) || !b.mayExpireOrphans() {
		return ops, nil
	}

	var ofFlows []ipvs.Op
	for _, op := range ops {
		name := seen.names[op.Service]
		v := desired.VirtualServers[name]
		_, isConfigured := desired.RealServers[name][op.Server]

		switch {
		case op.Action != ipvs.DeleteDestination:
			others = append(others, op)
		case !isConfigured, seen.states.servers[name][op.Server].vacated:
			expiring = append(expiring, op)
		case v.Recommended && v.Protocol == spec.UDP && !v.OnePacket:
			ofFlows = append(ofFlows, op)
		default:
			others = append(others, op)
			if has := seen.stats[op.Service].Destinations[op.Server].Connections; has.Active > 0 || has.Persistent > 0 {
				b.orphans.connections[destinationKey(op)] = time.Now()
			}
		}
	}

	if !b.orphans.mayReturn() {
		return others, append(expiring, ofFlows...)
	}
	for _, op := range ofFlows {
		b.orphans.flows[destinationKey(op)] = seen.table[op.Service].Destinations[op.Server]
	}
	return append(others, ofFlows...), expiring
}

// forgetReturning drops the servers that some writes add, or delete with their service.
func (o orphans) forgetReturning(ops []ipvs.Op) {
	for _, op := range ops {
		switch op.Action {
		case ipvs.AddDestination:
			delete(o.connections, destinationKey(op))
			delete(o.flows, destinationKey(op))
		case ipvs.DeleteService:
			maps.DeleteFunc(o.flows, func(s ipvs.DestinationKey, _ ipvs.Destination) bool { return s.Service == op.Service })
		}
	}
}

// mayReturn reports whether a removed server may yet return to its open connections.
func (o orphans) mayReturn() bool {
	maps.DeleteFunc(o.connections, func(_ ipvs.DestinationKey, removed time.Time) bool { return time.Since(removed) >= idleTimeout })
	return len(o.connections) > 0
}

// expireOrphanedFlows catches up on what had to wait. Only a removal makes the kernel look, so it adds the servers at weight 0 first.
func (b *Balancer) expireOrphanedFlows(ctx context.Context) {
	if len(b.orphans.flows) == 0 || b.orphans.mayReturn() {
		return
	}
	defer clear(b.orphans.flows)
	if !b.mayExpireOrphans() {
		return
	}

	var ops []ipvs.Op
	for server, destination := range b.orphans.flows {
		destination.Weight = 0
		ops = append(ops,
			ipvs.Op{Action: ipvs.AddDestination, Service: server.Service, Server: server.Address, Destination: destination},
			ipvs.Op{Action: ipvs.DeleteDestination, Service: server.Service, Server: server.Address},
		)
	}

	b.observer.Removing(ops, true)
	b.expiring(func() {
		if _, err := b.kernel.Apply(ctx, ops); err != nil {
			b.log.Warn("cannot expire the flows of removed UDP servers; they last until their timeout", "error", err)
		}
	})
}
