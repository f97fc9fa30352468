package edits

import (
	"maps"
	"net/netip"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// service has the edits of one virtual server on one director.
type service struct {
	present spec.VirtualServerSnapshot
	// planned is the virtual server after the plan. Its address is zero while unknown.
	planned spec.VirtualServer
	// edit has the flags so far, and the servers that have not been announced yet.
	edit      spec.PlannedEdit
	resources int

	// floor has the lowest weight that each healthy server has during the apply, and worst is their sum.
	floor map[netip.AddrPort]int
	worst int
	// reweighs: the plan writes a server with another weight. shrinks: a server loses weight or the quorum changes.
	reweighs, shrinks bool
	// misfits: a present server does not fit the planned virtual server.
	misfits bool

	// sent is the hash of the last flags that were announced.
	sent string
}

func newService(present spec.VirtualServerSnapshot) *service {
	s := &service{present: present, planned: present.Spec, floor: map[netip.AddrPort]int{}}
	s.edit.Weights = map[netip.AddrPort]int{}
	for key, server := range present.RealServers {
		if address, err := netip.ParseAddrPort(key); err == nil && server.Status.Healthy && server.Status.Drain == nil {
			s.floor[address] = server.Spec.PrimaryWeight()
			s.worst += s.floor[address]
		}
	}
	return s
}

func (s *service) remove(address netip.AddrPort) {
	s.edit.Removes = append(s.edit.Removes, address)
	s.lower(address, 0)
}

func (s *service) put(address netip.AddrPort, server spec.RealServer) {
	s.edit.Weights[address] = server.PrimaryWeight()
	s.reweighs = s.reweighs || server.PrimaryWeight() != s.presentWeight(address)
	s.lower(address, server.PrimaryWeight())
}

// recheck counts a server as lost if its own check or forwarding changes, since the change may be a mistake.
func (s *service) recheck(address netip.AddrPort, server spec.RealServer) {
	reach := func(v spec.RealServer) string {
		return spec.ETag(spec.RealServer{HealthCheck: v.HealthCheck, ForwardingMethod: v.ForwardingMethod, Tunnel: v.Tunnel})
	}
	if present, exists := s.present.RealServers[address.String()]; exists && reach(present.Spec) != reach(server) {
		s.edit.Rechecks = true
		s.lower(address, 0)
	}
}

func (s *service) lower(address netip.AddrPort, weight int) {
	s.shrinks = s.shrinks || weight < s.presentWeight(address)
	if lost := s.floor[address] - weight; lost > 0 {
		s.floor[address], s.worst = weight, s.worst-lost
	}
}

func (s *service) presentWeight(address netip.AddrPort) int {
	return s.present.RealServers[address.String()].Spec.PrimaryWeight()
}

// compound reports whether some order of the writes passes through a state that cannot serve.
func (s *service) compound() bool {
	e, was, is := s.edit, s.present.Spec.Quorum, s.planned.Quorum
	belowQuorum := s.shrinks && s.worst < max(was.Weight+was.Hysteresis, is.Weight+is.Hysteresis)
	servers := s.resources > 1 && (s.misfits || belowQuorum && (s.reweighs || e.Rechecks || e.AddsUnknown || was != is))
	return servers || e.AddsVIP || e.RemovesVIP && (e.Moves || e.Destroys) || !s.present.Status.StagedUntil.IsZero()
}

// announce sends what is new about a compound edit. A simple edit is announced only if the director has a compound one
// from another plan, which this plan's apply must not be mistaken for.
func (s *service) announce(addedVIPs map[netip.Addr]bool, send func(spec.PlannedEdit) error) error {
	e := &s.edit
	if vip := s.planned.Address; e.Moves || e.RemovesVIP {
		e.AddsVIP = addedVIPs[vip] || addedVIPs[netip.Addr{}] || !vip.IsValid() && len(addedVIPs) > 0
	}
	e.Compound = e.Compound || s.compound()
	if !e.Compound && !s.present.EditPlanned {
		return nil
	}
	for _, part := range s.parts() {
		if err := send(part); err != nil && e.Compound { // without its note, a simple edit is at worst staged
			return err
		}
	}
	return nil
}

// parts returns what has not been announced, in notes of the permitted size.
func (s *service) parts() (parts []spec.PlannedEdit) {
	flags := s.edit
	flags.Weights, flags.Removes = nil, nil
	for removes := range slices.Chunk(s.edit.Removes, spec.MaxServersPerEdit) {
		part := flags
		part.Removes = removes
		parts = append(parts, part)
	}
	for addresses := range slices.Chunk(slices.Collect(maps.Keys(s.edit.Weights)), spec.MaxServersPerEdit) {
		part := flags
		part.Weights = map[netip.AddrPort]int{}
		for _, address := range addresses {
			part.Weights[address] = s.edit.Weights[address]
		}
		parts = append(parts, part)
	}
	if parts == nil && spec.ETag(flags) != s.sent {
		parts = append(parts, flags)
	}
	s.sent, s.edit.Removes, s.edit.Weights = spec.ETag(flags), nil, map[netip.AddrPort]int{}
	return parts
}
