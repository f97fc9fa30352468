package balance

import (
	"context"
	"net/netip"
)

// Connections returns the number of active and inactive connections of each real server of a virtual server. Unlike the
// status, it always reads the kernel's table.
func (b *Balancer) Connections(ctx context.Context, name string) (map[netip.AddrPort]uint64, error) {
	if err := b.beginPass(ctx); err != nil {
		return nil, err
	}
	defer b.endPass()
	desired, _, ok := b.currentOf(name)
	if !ok {
		return nil, nil
	}
	key := serviceKey(desired.VirtualServers[name])
	_, stats, err := b.kernel.ReadServices(ctx, key)
	counts := map[netip.AddrPort]uint64{}
	for address, server := range stats[key].Destinations {
		counts[address] = uint64(server.Connections.Active) + uint64(server.Connections.Inactive)
	}
	return counts, err
}
