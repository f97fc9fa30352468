package edits

import (
	"maps"
	"net/netip"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/plan"
)

// VirtualServer is the Recorder of virtual servers.
func VirtualServer(d *Director, c Change[spec.VirtualServer]) {
	if c.Spec != nil {
		d.state.SetName(d.name, plan.Service(c.Key), plan.Name{Key: c.PlannedKey})
	}

	s := d.edit(c.Key)
	if s == nil {
		return
	}
	if c.Spec == nil {
		s.edit.Destroys = true
		return
	}

	was := s.present.Spec
	s.planned = *c.Spec
	s.shrinks = s.shrinks || s.planned.Quorum != was.Quorum

	// An unknown value counts as a change even where its placeholder equals the present value.
	moves := s.planned.Address != was.Address
	switch {
	case c.Unknown && c.Owner != "":
		*s.possibly(c.Owner) = spec.PlannedEdit{Updates: s.present.EditTag(), Moves: moves}
	case s.planned.EditTag() != s.present.EditTag():
		s.edit.Updates, s.edit.Moves = s.present.EditTag(), moves
		if !c.Unknown {
			s.result = spec.Fingerprint(s.planned.EditTag())
		}
	}

	for key, server := range s.present.RealServers {
		address, err := netip.ParseAddrPort(key)
		if err == nil && !s.misfits {
			s.misfits = len(s.planned.Admit(address, server.Spec)) > 0
		}
	}
}

// RealServer is the Recorder of single real servers.
func RealServer(d *Director, c Change[spec.RealServer]) {
	s := d.edit(cluster.NameIn(c.Key))
	if s == nil {
		return
	}

	key, err := spec.ParseServerKey(c.Key)
	switch {
	case c.Unknown || err != nil:
		s.possibly(c.Owner).AddsUnknown = true

		// The new weight of an existing server may turn out to be 0.
		if err == nil && s.presentWeight(key.Address) > 0 {
			s.lower(key.Address, 0)
		}
	case c.Spec == nil:
		s.remove(key.Address)
		d.guardMove(s, c.PlannedKey)
	default:
		s.put(key.Address, *c.Spec)
		s.recheck(key.Address, *c.Spec)
	}
}

// RealServerGroup is the Recorder of groups.
func RealServerGroup(d *Director, c Change[spec.RealServerGroup]) {
	s := d.edit(c.Key)
	if s == nil {
		return
	}
	if c.Spec == nil {
		d.guardMove(s, c.PlannedKey)
	}

	var planned map[string]spec.RealServer
	switch {
	case c.Spec != nil && !c.Unknown && keepsServers(s.present.Discovery, c.Spec.Discovery):
		return
	case c.Unknown && c.Owner != "":
		s.possibly(c.Owner).AddsUnknown = true
		for address := range s.floor {
			s.lower(address, 0)
		}
		return
	case c.Unknown, c.Spec != nil && c.Spec.Discovery != nil:
		s.edit.AddsUnknown = true
	case c.Spec != nil:
		planned = c.Spec.Servers
	}

	for key := range s.present.RealServers {
		address, err := netip.ParseAddrPort(key)
		if _, stays := planned[key]; !stays && err == nil {
			s.remove(address)
		}
	}

	for key, server := range planned {
		address, err := netip.ParseAddrPort(key)
		if err != nil {
			continue
		}

		// A group that replaces single servers announces all of its own, because their destroys are announced as removals.
		if !s.present.RealServerGroup || spec.ETag(server) != s.present.RealServers[key].ETag {
			s.put(address, server)
		}
	}
}

// keepsServers reports whether an edit of a discovery rule leaves its servers as they are.
func keepsServers(was, is *spec.Discovery) bool {
	return is.SameSource(was) && is.Weight == was.Weight && slices.Equal(is.Networks, was.Networks)
}

// After returns a Recorder that first records the deletes that the director has missed. The apply makes them, although no
// resource represents them anymore.
func (record Recorder[Spec]) After(deletes []spec.MissedChange) Recorder[Spec] {
	return func(d *Director, c Change[Spec]) {
		for _, m := range deletes {
			switch m.Kind {
			case spec.KindRealServer:
				RealServer(d, Change[spec.RealServer]{Key: m.Key})
			case spec.KindRealServerGroup:
				RealServerGroup(d, Change[spec.RealServerGroup]{Key: m.Key})
			case spec.KindVirtualServer:
				VirtualServer(d, Change[spec.VirtualServer]{Key: m.Key})
			}
		}
		record(d, c)
	}
}

// guardMove treats servers that move to a virtual server which does not exist as awaiting replacements. The name is
// probably a typo, and Terraform destroys them before their create fails.
func (d *Director) guardMove(from *service, plannedKey string) {
	to := cluster.NameIn(plannedKey)
	if _, exists := d.snapshot.VirtualServers[to]; to == "" || exists {
		return
	}

	if planned := d.state.PresentName(d.name, plan.Service(to)).Key != ""; !planned {
		from.edit.AddsUnknown = true
		from.resources++
	}
}

// VRRPInstance is the Recorder of VRRP instances.
func VRRPInstance(d *Director, c Change[spec.VRRPInstance]) {
	if c.Spec != nil {
		d.changeVIPs(d.snapshot.VRRPInstances[c.Key].Spec.VIPs(), c.Spec.VIPs(), c.Unknown, c.Owner)
	}
}

// AnycastAddress is the Recorder of anycast addresses.
func AnycastAddress(d *Director, c Change[spec.AnycastAddress]) {
	if c.Spec != nil {
		d.changeVIPs(d.snapshot.AnycastAddresses[c.Key].Spec.Addresses, c.Spec.Addresses, c.Unknown, c.Owner)
	}
}

// changeVIPs records the addresses that an object gains and loses. An added one may complete the edit of any service.
func (d *Director) changeVIPs(present, planned []netip.Addr, unknown bool, owner string) {
	if unknown {
		planned = append(slices.Clip(planned), netip.Addr{})
	}
	for _, vip := range planned {
		if !slices.Contains(present, vip) {
			d.addedVIPs[addedVIP{vip, owner}] = true
			maps.Copy(d.touched, d.services)
		}
	}

	for name, service := range d.snapshot.VirtualServers {
		if vip := service.Spec.Address; slices.Contains(present, vip) && !slices.Contains(planned, vip) {
			if s := d.edit(name); s != nil {
				s.edit.RemovesVIP = true
			}
		}
	}
}
