package balance

import (
	"net/netip"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Compute returns the table for the desired services and the states of their servers:
//
//   - A healthy server has its weight, or the part of it that its slow start has reached.
//   - A server that is not checked yet is absent.
//   - The service's FailureAction determines what happens to an unhealthy server.
//   - A server in maintenance or removal is quiesced. So is a paused one, and a full one while another server has room.
//   - A server whose host is gone is absent for a moment, and one whose flows were moved for the rest of its maintenance.
//   - A backup server counts as unhealthy until the primary servers are below quorum.
//   - A server that fails open counts as healthy.
//   - A service without its quorum sends new connections only to its sorry server, if it has one.
//
// The desired state is valid, and each of its real servers belongs to one of its services.
func Compute(desired spec.Desired, s states) ipvs.Table {
	table := make(ipvs.Table, len(desired.VirtualServers))
	for name, v := range desired.VirtualServers {
		service := ipvs.Service{
			Options:      options(v),
			Destinations: make(map[netip.AddrPort]ipvs.Destination, len(desired.RealServers[name])),
			Placement:    placement(v),
		}
		if s.services[name].usesSorryServer(&v) {
			service.Destinations[v.SorryServer.AddrPort()] = sorryServer(v)
		}
		table[KeyOf(v)] = service
	}

	for name, servers := range desired.RealServers {
		if v, ok := desired.VirtualServers[name]; ok {
			addServers(table, name, v, servers, desired.Drains[name], s)
		}
	}

	for key, drain := range s.drains.All() {
		v, ok := desired.VirtualServers[key.VirtualServer]
		if drain.ended || !ok {
			continue
		}

		server := *desired.Drains[key.VirtualServer][key.Address].Server
		quiesce(table, v, key.Address, destination(&v, server))
	}

	return table
}

// addServers puts the real servers of a virtual server into its service.
func addServers(
	table ipvs.Table, name string, v spec.VirtualServer, servers map[netip.AddrPort]spec.RealServer,
	drains map[netip.AddrPort]spec.Drain, s states,
) {
	service := table[KeyOf(v)]
	pool := s.services[name]
	serverStates := s.servers[name]
	slowStarts := s.slowStarts[name]

	for address, server := range servers {
		state := serverStates[address]
		_, drained := drains[address]
		health := effectiveHealth(&v, pool, server, state, drained)
		destination := destination(&v, server)

		switch {
		case health == spec.HealthUnknown:
		// The server may be dead, so it stays out until it passes a check.

		case state.gone, state.vacated:

		case health == spec.Unhealthy && state.drainsByVeto(&v, server):
			quiesce(table, v, address, destination)

		case health == spec.Unhealthy:
			// A backup server that waits would take a share of a hash, and keep a borrowed flag on for good.
			wouldShiftHash := v.BorrowsFallback() && server.Backup && !pool.backupsActive
			if action, _ := v.FailureAction(server); action == spec.Quiesce && !wouldShiftHash {
				quiesce(table, v, address, destination)
			}

		case drained, destination.Weight == 0, state.pause.isOn:
			// Weight 0 is valid with every scheduler, whether it comes from the configuration or a check script, so it needs
			// the same precautions as a drain.
			quiesce(table, v, address, destination)

		case state.full && pool.hasRoom && v.CanDrain():
			// The open sessions of a full server work. It keeps its weight where quiescing would remove it.
			quiesce(table, v, address, destination)

		default:
			if start, ramping := slowStarts[address]; ramping {
				destination.Weight = uint32(start.weight)
			}
			service.Destinations[address] = destination
		}
	}
}

// effectiveHealth returns the health by which a server is put into the table: its own, unless its pool overrides that.
func effectiveHealth(v *spec.VirtualServer, pool poolState, server spec.RealServer, state serverState, drained bool) spec.Health {
	if state.health != spec.Healthy && !pool.forces(server, state) {
		// A server that has never had traffic has no connections to finish, so it stays out like an unchecked one. With
		// mh-fallback it needs its hash slots from the start, or directors would hash clients differently.
		if !state.joined && !v.KeepsPlaces() {
			return spec.HealthUnknown
		}
		return state.health
	}

	// A drain and weight 0 are explicit requests to let connections finish, whichever servers the pool is using. Only
	// fencing overrides them.
	windsDown := drained || server.Weight == 0
	if windsDown && !v.Fences(server) {
		return spec.Healthy
	}

	// The connections of a server that the pool has stopped using are treated like those of an unhealthy server.
	if pool.excludes(v, server) {
		return spec.Unhealthy
	}
	return spec.Healthy
}

// quiesce puts a server with weight 0 into its service: it gets no new connections and may finish existing ones. sh and mh
// would keep sending it clients, so the service gets their fallback flag meanwhile. dh has no such flag, so the server is
// omitted instead.
func quiesce(table ipvs.Table, v spec.VirtualServer, address netip.AddrPort, d ipvs.Destination) {
	if !v.CanDrain() {
		return
	}

	service := table[KeyOf(v)]
	keepPlace(service, address, d)
	d.Weight = 0
	service.Destinations[address] = d

	service.Flags |= fallback(v.Scheduler)
	table[KeyOf(v)] = service
}

// placement returns the hash slot placement of an mh service, or nil for other schedulers. It makes directors with equal
// tables send a client to the same server.
func placement(v spec.VirtualServer) *ipvs.Placement {
	if v.Scheduler != "mh" {
		return nil
	}
	return &ipvs.Placement{Reorder: true, Weights: map[netip.AddrPort]uint32{}}
}

// keepPlace records the weight that determines a server's hash slots, before the server gets weight 0.
func keepPlace(service ipvs.Service, address netip.AddrPort, d ipvs.Destination) {
	if service.Placement != nil {
		service.Placement.Weights[address] = d.Weight
	}
}

// The functions below convert a valid spec (see spec.Validate) to the kernel's types.

// KeyOf returns the kernel's key of a service.
func KeyOf(v spec.VirtualServer) ipvs.ServiceKey {
	if mark := v.Mark(); mark != 0 {
		family := ipvs.IPv4
		if v.AddressFamily() == spec.IPv6 {
			family = ipvs.IPv6
		}
		return ipvs.MarkKey(mark, family)
	}
	return ipvs.AddressKey(protocol(v.Protocol), netip.AddrPortFrom(v.Address, uint16(v.Port)))
}

func protocol(p spec.Protocol) ipvs.Protocol {
	switch p {
	case spec.UDP:
		return ipvs.UDP
	case spec.SCTP:
		return ipvs.SCTP
	}
	return ipvs.TCP
}

// options returns the attributes of a service other than its key and its destinations.
func options(v spec.VirtualServer) ipvs.Options {
	o := ipvs.Options{Scheduler: v.Scheduler, Flags: schedulerFlags(v)}
	if v.OnePacket {
		o.Flags |= ipvs.OnePacket
	}

	if p := v.Persistence; p != nil {
		o.Persistence = ipvs.Persistence{
			Timeout: uint32(p.Timeout.Std() / time.Second), PrefixLength: uint8(p.PrefixLength), Engine: p.Engine,
		}
		if p.PrefixLength == 0 {
			o.Persistence.PrefixLength = 128
			if v.AddressFamily() == spec.IPv4 {
				o.Persistence.PrefixLength = 32
			}
		}
	}

	return o
}

// schedulerFlags returns the flags of the service's scheduler. The kernel numbers them, and each scheduler gives the
// numbers its own names.
func schedulerFlags(v spec.VirtualServer) (flags ipvs.Flags) {
	if v.Fallback() {
		flags |= ipvs.SchedulerF1
	}
	if slices.Contains(v.SchedulerFlags, v.Scheduler+"-port") {
		flags |= ipvs.SchedulerF2
	}
	return flags
}

// fallback returns the flag with which a scheduler sends the clients of a server of weight 0 to another one. Only sh
// and mh have and need it.
func fallback(scheduler string) ipvs.Flags {
	if scheduler == "sh" || scheduler == "mh" {
		return ipvs.SchedulerF1
	}
	return 0
}

// destination returns a healthy real server of a service.
func destination(v *spec.VirtualServer, server spec.RealServer) ipvs.Destination {
	d := ipvs.Destination{
		Forwarding:     forwarding(server.Method(v)),
		Weight:         uint32(server.Weight),
		UpperThreshold: uint32(server.UpperThreshold),
		LowerThreshold: uint32(server.LowerThreshold),
	}
	if d.Forwarding == ipvs.Tunnel {
		d.Tunnel = tunnel(server.TunnelOptions(v))
	}
	return d
}

// sorryServer returns the destination that takes the place of a service's real servers.
func sorryServer(v spec.VirtualServer) ipvs.Destination {
	return destination(&v, spec.RealServer{ForwardingMethod: v.SorryServer.ForwardingMethod, Weight: 1})
}

func forwarding(m spec.ForwardingMethod) ipvs.Forwarding {
	switch m {
	case spec.DirectRouting:
		return ipvs.DirectRouting
	case spec.Tunnel:
		return ipvs.Tunnel
	}
	return ipvs.NAT
}

func tunnel(o spec.TunnelOptions) ipvs.TunnelOptions {
	t := ipvs.TunnelOptions{Port: uint16(o.Port)}
	switch o.Type {
	case spec.GUE:
		t.Type = ipvs.GUE
	case spec.GRE:
		t.Type = ipvs.GRE
	}

	switch o.Checksum {
	case spec.Checksum:
		t.Checksum = ipvs.Checksum
	case spec.RemoteChecksum:
		t.Checksum = ipvs.RemoteChecksum
	}

	return t
}
