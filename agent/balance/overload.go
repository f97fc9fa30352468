package balance

import (
	"cmp"
	"net/netip"
	"sync"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// overloads infers the kernel's IP_VS_DEST_F_OVERLOAD, which netlink does not report. The kernel sets it at the upper threshold
// and clears it below the lower one, so a count between the two does not show it. Only the status reads the result.
type overloads struct {
	mu      sync.Mutex
	servers map[ipvs.ServiceKey]map[netip.AddrPort]overload
}

// overload describes a server when it was last seen at its upper threshold. If either field has changed, the kernel may have
// cleared the flag between two readings.
type overload struct {
	upper     uint32
	scheduled uint64
}

func (o *overloads) observe(seen *observation) {
	o.mu.Lock()
	defer o.mu.Unlock()

	found := map[ipvs.ServiceKey]map[netip.AddrPort]overload{}
	for key, service := range seen.table {
		for address, d := range service.Destinations {
			if d.UpperThreshold == 0 {
				continue
			}

			counted := seen.stats[key].Destinations[address]
			count := uint64(counted.Connections.Active) + uint64(counted.Connections.Inactive)
			now := overload{d.UpperThreshold, counted.Traffic.Total.Connections}
			remains := o.servers[key][address] == now && count >= lowerThreshold(d)
			if count < uint64(d.UpperThreshold) && !remains {
				continue
			}

			if found[key] == nil {
				found[key] = map[netip.AddrPort]overload{}
			}
			found[key][address] = now
		}
	}

	if seen.isPart() && o.servers != nil {
		replace(o.servers, found, seen.services)
		return
	}
	o.servers = found
}

func (o *overloads) limit(key ipvs.ServiceKey, service ipvs.Service, address netip.AddrPort) spec.ConnectionLimit {
	d := service.Destinations[address]
	if d.UpperThreshold == 0 {
		return spec.ConnectionLimit{}
	}

	o.mu.Lock()
	_, reached := o.servers[key][address]
	o.mu.Unlock()

	limit := spec.ConnectionLimit{Upper: uint64(d.UpperThreshold), Lower: lowerThreshold(d), Reached: reached}
	switch service.Scheduler {
	case "lblc": // it keeps using the server that it has chosen for the VIP, whatever its count
		limit.Reached = false
	case "sh", "mh", "dh":
		limit.Refuses = reached && service.Flags&fallback(service.Scheduler) == 0
	}
	return limit
}

// lowerThreshold defaults to three quarters of the upper one, rounded up as in ip_vs_unbind_dest.
func lowerThreshold(d ipvs.Destination) uint64 {
	return cmp.Or(uint64(d.LowerThreshold), (3*uint64(d.UpperThreshold)+3)/4)
}
