package balance

import (
	"context"
	"errors"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Table returns the kernel's table, including foreign services. It fails if IPVS is unavailable.
func (b *Balancer) Table(ctx context.Context) (spec.IPVSTable, error) {
	b.Refresh(ctx)
	_, seen := b.current()
	if seen.version == "" {
		return spec.IPVSTable{}, errors.New(seen.reason)
	}

	t := spec.IPVSTable{Services: make(map[string]spec.KernelService, len(seen.table))}
	for key, reason := range seen.standby {
		if t.Standby == nil {
			t.Standby = make(map[string]spec.StandbyService, len(seen.standby))
		}
		t.Standby[key.String()] = spec.StandbyService{VirtualServer: seen.names[key], Reason: reason}
	}

	for key, is := range seen.table {
		counted := seen.stats[key]
		service := spec.KernelService{
			VirtualServer:  seen.names[key],
			Scheduler:      is.Scheduler,
			SchedulerFlags: is.SchedulerFlags(),
			OnePacket:      is.Flags&ipvs.OnePacket != 0,
			Persistence:    kernelPersistence(is.Persistence),
			Traffic:        traffic(counted.Traffic),
			Destinations:   make(map[string]spec.KernelDestination, len(is.Destinations)),
		}
		for address, d := range is.Destinations {
			service.Destinations[address.String()] = kernelDestination(d, counted.Destinations[address])
		}
		t.Services[key.String()] = service
	}

	return t, nil
}

func kernelPersistence(p ipvs.Persistence) *spec.Persistence {
	if p == (ipvs.Persistence{}) {
		return nil
	}
	timeout := time.Duration(p.Timeout) * time.Second
	return &spec.Persistence{Timeout: spec.Duration(timeout), PrefixLength: int(p.PrefixLength), Engine: p.Engine}
}

func kernelDestination(d ipvs.Destination, counted ipvs.DestinationStats) spec.KernelDestination {
	k := spec.KernelDestination{
		ForwardingMethod:      d.Forwarding.String(),
		Weight:                int(d.Weight),
		UpperThreshold:        int(d.UpperThreshold),
		LowerThreshold:        int(d.LowerThreshold),
		ActiveConnections:     uint64(counted.Connections.Active),
		InactiveConnections:   uint64(counted.Connections.Inactive),
		PersistentConnections: uint64(counted.Connections.Persistent),
		Traffic:               traffic(counted.Traffic),
	}
	if d.Forwarding == ipvs.Tunnel {
		k.Tunnel = &spec.TunnelOptions{
			Type: spec.TunnelType(d.Tunnel.Type.String()), Port: int(d.Tunnel.Port),
			Checksum: spec.TunnelChecksum(d.Tunnel.Checksum.String()),
		}
	}
	return k
}

func traffic(t ipvs.Traffic) spec.Traffic {
	return spec.Traffic{Total: spec.TrafficCounts(t.Total), PerSecond: spec.TrafficCounts(t.PerSecond)}
}
