package balance

import (
	"context"
	"errors"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
)

// applyOps writes to the kernel, and resets the connections that it expires with a fenced server.
func (b *Balancer) applyOps(ctx context.Context, ops []ipvs.Op, names map[ipvs.ServiceKey]string) (writes int, err error) {
	// The connections have to be listed before the removal expires them.
	fenced := b.fencedRemovals(ops, names)
	if len(fenced) > 0 && b.expiresConnections() {
		reset := b.prepareReset(fenced)
		defer reset()
	}

	ops, final := b.splitFinalRemovals(ops, names)
	if slices.ContainsFunc(ops, isRemoval) {
		b.observer.Removing(ops, b.expiresConnections())
	}
	writes, err = b.kernel.Apply(ctx, ops)
	if len(final) > 0 {
		b.observer.Removing(final, true)
		b.expiring(func() {
			finalWrites, finalErr := b.kernel.Apply(ctx, final)
			writes += finalWrites
			err = errors.Join(err, finalErr)
		})
	}

	return writes, err
}

func isRemoval(op ipvs.Op) bool {
	return op.Action == ipvs.DeleteDestination || op.Action == ipvs.DeleteService
}

// splitFinalRemovals separates the removals of servers that are no longer configured. The kernel would keep their
// connections in case they return, and drop the packets of every client that reuses its source port.
func (b *Balancer) splitFinalRemovals(ops []ipvs.Op, names map[ipvs.ServiceKey]string) (others, final []ipvs.Op) {
	desired := b.latestDesired()
	if desired == nil {
		return ops, nil
	}

	isFinal := func(op ipvs.Op) bool {
		_, configured := desired.RealServers[names[op.Service]][op.Server]
		return op.Action == ipvs.DeleteDestination && !configured
	}
	if !slices.ContainsFunc(ops, isFinal) || b.expiresConnections() {
		return ops, nil
	}

	// Expiring these connections also expires those of all other removed servers, including another program's.
	if len(b.observed.foreign()) > 0 {
		return ops, nil
	}

	for _, op := range ops {
		if isFinal(op) {
			final = append(final, op)
		} else {
			others = append(others, op)
		}
	}
	return others, final
}

// fencedRemovals selects the removals of fenced servers from TCP services. A deleted server has its service's settings.
func (b *Balancer) fencedRemovals(ops []ipvs.Op, names map[ipvs.ServiceKey]string) (fenced []ipvs.Op) {
	desired := b.latestDesired()
	if desired == nil {
		return nil
	}

	for _, op := range ops {
		if op.Action != ipvs.DeleteDestination || op.Service.Protocol != ipvs.TCP {
			continue
		}

		name := names[op.Service]
		if v, exists := desired.VirtualServers[name]; exists && v.Fences(desired.RealServers[name][op.Server]) {
			fenced = append(fenced, op)
		}
	}
	return fenced
}
