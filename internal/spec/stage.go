package spec

import (
	"net/netip"
	"time"
)

// StageLasts is how long a director waits before it rolls back a staged edit. One that cannot be rolled back stays staged.
const StageLasts = 24 * time.Hour

// Stage is the previous form of a virtual server during an edit that takes several writes. The director runs it instead
// of the stored objects until those can serve.
type Stage struct {
	Service VirtualServer                 `json:"service"`
	Servers map[netip.AddrPort]RealServer `json:"servers"`
	// VIP is where the service's address was configured, or nil if the director did not manage it.
	VIP   *VIPSource `json:"vip,omitzero"`
	Since time.Time  `json:"since"`
	// Blocked is why the real servers do not accept the new VIP, or "".
	Blocked string `json:"blocked,omitempty"`
	// RolledBack is set if the end of the stage was undone, so that a trial does not prove that the stored form can serve.
	RolledBack bool `json:"rolled_back,omitzero"`
}

// Deadline returns when the edit is rolled back, if it can be.
func (s Stage) Deadline() time.Time { return s.Since.Add(StageLasts) }

// AwaitsWrite reports whether the stage lacks only the rest of its edit, or a trial that passes.
func (s Stage) AwaitsWrite() bool { return s.Blocked == "" && !s.RolledBack }

// VIPSource is the VRRP instance or anycast address that brings a VIP to a director.
type VIPSource struct {
	Kind Kind   `json:"kind"`
	Name string `json:"name"`
	// Placement is set for a VRRP instance.
	Placement ExcludedAddress `json:"placement,omitzero"`
}

// SourceOf returns what brings a VIP to the director, or nil.
func (d Desired) SourceOf(vip netip.Addr) *VIPSource {
	for name, v := range d.VRRPInstances {
		for _, p := range v.VirtualAddresses {
			if o := v.AddressOptions[p]; p.Addr() == vip {
				return &VIPSource{KindVRRPInstance, name, ExcludedAddress{Address: p, Interface: o.Interface, Label: o.Label}}
			}
		}
		for _, x := range v.ExcludedAddresses {
			if x.Address.Addr() == vip {
				return &VIPSource{KindVRRPInstance, name, x}
			}
		}
	}

	for name, v := range d.AnycastAddresses {
		for _, address := range v.Addresses {
			if address == vip {
				return &VIPSource{Kind: KindAnycastAddress, Name: name}
			}
		}
	}
	return nil
}

// renameInStages updates the stages that refer to a renamed object.
func (d Desired) renameInStages(kind Kind, before, after string) (changes []Change) {
	for name, s := range d.Stages {
		switch {
		case kind == KindVirtualServer && name == before:
			changes = append(changes, Change{Kind: KindStage, Key: before})
			name = after
		case kind == KindVRRPInstance && s.Service.Follow == before:
			s.Service.Follow = after
		}

		if s.VIP != nil && s.VIP.Kind == kind && s.VIP.Name == before {
			s.VIP = &VIPSource{kind, after, s.VIP.Placement}
		}
		changes = append(changes, Change{Kind: KindStage, Key: name, Value: s})
	}
	return changes
}
