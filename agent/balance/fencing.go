package balance

import (
	"context"
	"errors"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
)

// applyOps writes to the kernel, and resets the connections that it expires with a fenced or gone server.
func (b *Balancer) applyOps(ctx context.Context, ops []ipvs.Op, seen observation) (writes int, err error) {
	apply := func(ops []ipvs.Op) {
		if len(ops) > 0 {
			n, failure := b.kernel.Apply(ctx, ops)
			writes, err = writes+n, errors.Join(err, failure)
		}
	}

	// The connections have to be listed before the removal expires them.
	fenced := b.fencedRemovals(ops, seen)
	if len(fenced) > 0 && b.expiresConnections() {
		reset := b.prepareReset(fenced)
		defer reset()
	}

	reorders, ops := splitReorders(ops)
	if len(reorders) > 0 {
		if failure := b.preserving(func() { apply(reorders) }); failure != nil {
			err = failure
		}
	}

	ops, expiring := b.splitExpiringRemovals(ops, seen)
	if slices.ContainsFunc(ops, isRemoval) {
		b.observer.Removing(ops, b.expiresConnections())
	}
	apply(ops)

	if len(expiring) > 0 {
		b.observer.Removing(expiring, true)
		b.expiring(func() { apply(expiring) })
	}
	return writes, err
}

func isRemoval(op ipvs.Op) bool {
	return op.Action == ipvs.DeleteDestination || op.Action == ipvs.DeleteService
}

// splitReorders separates the writes before the first removal, if they take a server out to add it again.
func splitReorders(ops []ipvs.Op) (reorders, others []ipvs.Op) {
	if !slices.ContainsFunc(ops, func(op ipvs.Op) bool { return op.Action == ipvs.LiftDestination }) {
		return nil, ops
	}
	if first := slices.IndexFunc(ops, isRemoval); first >= 0 {
		return ops[:first], ops[first:]
	}
	return ops, nil
}

// fencedRemovals selects the removals of fenced and gone servers from TCP services. A deleted server has its service's settings.
func (b *Balancer) fencedRemovals(ops []ipvs.Op, seen observation) (fenced []ipvs.Op) {
	desired := b.latestDesired()
	if desired == nil {
		return nil
	}

	for _, op := range ops {
		if op.Action != ipvs.DeleteDestination || op.Service.Protocol != ipvs.TCP {
			continue
		}

		name := seen.names[op.Service]
		v, exists := desired.VirtualServers[name]
		isFenced := exists && v.Fences(desired.RealServers[name][op.Server])
		if isFenced || seen.states.servers[name][op.Server].gone {
			fenced = append(fenced, op)
		}
	}
	return fenced
}
