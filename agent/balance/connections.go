package balance

import (
	"context"
	"net/netip"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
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

	key := KeyOf(desired.VirtualServers[name])
	_, stats, err := b.kernel.ReadServices(ctx, key)
	counts := map[netip.AddrPort]uint64{}
	for address, server := range stats[key].Destinations {
		counts[address] = uint64(server.Connections.Active) + uint64(server.Connections.Inactive)
	}
	return counts, err
}

// Scheduled returns how many connections each of these virtual servers has received. The kernel updates the numbers every
// two seconds. A service that its table lacks has no entry.
func (b *Balancer) Scheduled(ctx context.Context, services map[string]spec.VirtualServer) (map[string]uint64, error) {
	var keys []ipvs.ServiceKey
	for _, v := range services {
		keys = append(keys, KeyOf(v))
	}

	stats, err := b.kernel.ReadTraffic(ctx, keys...)
	counts := map[string]uint64{}
	for name, v := range services {
		if service, exists := stats[KeyOf(v)]; exists {
			counts[name] = service.Traffic.Total.Connections
		}
	}
	return counts, err
}

// Compare is Resync for these virtual servers, for a caller that does not wait.
func (b *Balancer) Compare(virtualServers ...string) {
	b.request(request{changed: named(virtualServers...), retry: named(virtualServers...)})
	b.wakeRun()
}
