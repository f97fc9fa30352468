package balance

import (
	"context"

	"github.com/lvs-director/terraform-provider-lvs/agent/ipvs"
)

// applyOps writes to the kernel, and resets the connections that it expires with a fenced server.
func (b *Balancer) applyOps(ctx context.Context, ops []ipvs.Op, names map[ipvs.ServiceKey]string) (writes int, err error) {
	if fenced := b.fencedRemovals(ops, names); len(fenced) > 0 && b.prepareReset != nil && b.endsConnections() {
		reset := b.prepareReset(fenced)
		defer reset()
	}
	return b.kernel.Apply(ctx, ops)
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
