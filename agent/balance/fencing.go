package balance

import (
	"context"
	"errors"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/agent/ipvs"
)

// applyOps writes to the kernel, and resets the connections that it expires with a fenced server.
func (b *Balancer) applyOps(ctx context.Context, ops []ipvs.Op, names map[ipvs.ServiceKey]string) (writes int, err error) {
	if fenced := b.fencedRemovals(ops, names); len(fenced) > 0 && b.prepareReset != nil && b.expiresConnections() {
		reset := b.prepareReset(fenced)
		defer reset()
	}
	ops, final := b.splitFinalRemovals(ops, names)
	if writes, err = b.kernel.Apply(ctx, ops); len(final) > 0 {
		b.expiring(func() {
			more, failure := b.kernel.Apply(ctx, final)
			writes, err = writes+more, errors.Join(err, failure)
		})
	}
	return writes, err
}

// splitFinalRemovals separates the removals of servers that are no longer configured. The kernel would keep their
// connections in case they return, and drop the packets of every client that reuses its source port. Expiring them also
// expires those of other removed servers, so it is not done if another program has services.
func (b *Balancer) splitFinalRemovals(ops []ipvs.Op, names map[ipvs.ServiceKey]string) (others, final []ipvs.Op) {
	b.mu.Lock()
	desired := b.desired
	b.mu.Unlock()
	isFinal := func(op ipvs.Op) bool {
		_, configured := desired.RealServers[names[op.Service]][op.Server]
		return op.Action == ipvs.DeleteDestination && !configured
	}
	if b.expiring == nil || desired == nil || !slices.ContainsFunc(ops, isFinal) || b.expiresConnections() || len(b.observed.foreign()) > 0 {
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
	b.mu.Lock()
	desired := b.desired
	b.mu.Unlock()
	for _, op := range ops {
		if desired == nil || op.Action != ipvs.DeleteDestination || op.Service.Protocol != ipvs.TCP {
			continue
		}
		name := names[op.Service]
		if v, exists := desired.VirtualServers[name]; exists && v.Fences(desired.RealServers[name][op.Server]) {
			fenced = append(fenced, op)
		}
	}
	return fenced
}
