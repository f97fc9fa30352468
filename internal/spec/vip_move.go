package spec

import (
	"maps"
	"net/netip"
	"slices"
)

// PlannedVIP is one half of moving a VIP out of the VRRP instance or anycast address that a plan note is about.
type PlannedVIP struct {
	Address netip.Addr `json:"address"`
	To      Subject    `json:"to,omitzero" doc:"the object that the plan adds the address to; if unset, the plan removes the address from this object"`
}

// Adds reports whether this is the half that adds the address to another object. The receiver may be nil.
func (p *PlannedVIP) Adds() bool { return p != nil && p.To != Subject{} }

func (p *PlannedVIP) validate() (errs FieldErrors) {
	if p == nil {
		return nil
	}

	if !p.Address.IsValid() || p.Address.Zone() != "" {
		errs.add("/address", "send an IP address without a zone")
	}
	if p.Adds() {
		errs.oneOf("/to/kind", string(p.To.Kind), []string{string(KindVRRPInstance), string(KindAnycastAddress)})
		errs = append(errs, ValidateName(p.To.Name).Under("/to")...)
	}
	return errs
}

// VIPMove is a VIP that passes from one VRRP instance or anycast address to another.
type VIPMove struct {
	Address   netip.Addr `json:"address"`
	From      Subject    `json:"from"`
	To        Subject    `json:"to"`
	Shared    bool       `json:"shared,omitzero" doc:"both objects have the address now"`
	Planned   bool       `json:"planned,omitzero" doc:"a plan that the caller may be applying makes this move"`
	Ambiguous bool       `json:"ambiguous,omitzero" doc:"the caller may also be applying a plan that only removes the address"`
	Contested bool       `json:"contested,omitzero" doc:"a later plan only adds the address, so the new object cannot take it before the old one is written"`
	Orphaned  bool       `json:"orphaned,omitzero" doc:"the Terraform resource of from is destroyed, and the object remains only for the move"`
}

// VIPMoves is the response of /v1/vip-moves.
type VIPMoves struct {
	Moves []VIPMove `json:"moves"`
}

// VIPsOf returns the addresses of a VRRP instance or an anycast address.
func (d Desired) VIPsOf(object Subject) []netip.Addr {
	switch object.Kind {
	case KindVRRPInstance:
		return d.VRRPInstances[object.Name].VIPs()
	case KindAnycastAddress:
		return d.AnycastAddresses[object.Name].Addresses
	}
	return nil
}

// VIPObjects returns all VRRP instances and anycast addresses, sorted.
func (d Desired) VIPObjects() (all []Subject) {
	for _, name := range sortedNames(d.VRRPInstances) {
		all = append(all, KindVRRPInstance.Named(name))
	}
	for _, name := range sortedNames(d.AnycastAddresses) {
		all = append(all, KindAnycastAddress.Named(name))
	}
	return all
}

// SharedVIPs returns the addresses that two objects have, once for each pair. The direction is arbitrary.
func (d Desired) SharedVIPs() (shared []VIPMove) {
	objects := map[netip.Addr][]Subject{}
	for _, to := range d.VIPObjects() {
		for _, vip := range d.VIPsOf(to) {
			for _, from := range objects[vip] {
				bothVRRP := from.Kind == KindVRRPInstance && to.Kind == KindVRRPInstance
				if !bothVRRP || d.VRRPInstances[from.Name].Collides(d.VRRPInstances[to.Name], vip) {
					shared = append(shared, VIPMove{Address: vip, From: from, To: to, Shared: true})
				}
			}
			if isUnique(vip) {
				objects[vip] = append(objects[vip], to)
			}
		}
	}
	return shared
}

// Collides reports whether two instances put an address on the same interface.
func (v VRRPInstance) Collides(other VRRPInstance, vip netip.Addr) bool {
	for iface := range v.AddressesOn() {
		if v.hasOn(iface, vip) && other.hasOn(iface, vip) {
			return true
		}
	}
	return false
}

// movesVIPs reports whether a move is planned or incomplete.
func (d Desired) movesVIPs() bool {
	for _, notes := range d.PlanNotes {
		for _, n := range notes {
			if n.VIP.Adds() {
				return true
			}
		}
	}
	return len(d.SharedVIPs()) > 0
}

// Sharing returns the state to check an object against that may have these addresses in common with others.
func (d Desired) Sharing(vips []netip.Addr) Desired {
	if len(vips) == 0 {
		return d
	}

	d.VRRPInstances = maps.Clone(d.VRRPInstances)
	for name, v := range d.VRRPInstances {
		v = v.WithoutExcluded(vips)
		v.VirtualAddresses = slices.Clone(v.VirtualAddresses)
		for i, p := range v.VirtualAddresses {
			if slices.Contains(vips, p.Addr()) {
				// The entry becomes the unspecified address, which conflicts with nothing but still determines the family.
				v.VirtualAddresses[i] = netip.PrefixFrom(p.Addr(), 0).Masked()
			}
		}
		d.VRRPInstances[name] = v
	}

	d.AnycastAddresses = maps.Clone(d.AnycastAddresses)
	for name, v := range d.AnycastAddresses {
		d.AnycastAddresses[name] = v.WithoutVIPs(vips)
	}
	return d
}

// Keeping returns the instance with some addresses of its previous form as excluded ones, so that adverts are as
// configured.
func (v VRRPInstance) Keeping(previous VRRPInstance, vips []netip.Addr) VRRPInstance {
	before := Desired{VRRPInstances: map[string]VRRPInstance{"": previous}}
	for _, vip := range vips {
		if source := before.SourceOf(vip); source != nil {
			v.ExcludedAddresses = append(slices.Clip(v.ExcludedAddresses), source.Placement)
		}
	}
	return v
}

// WithoutExcluded reverses Keeping.
func (v VRRPInstance) WithoutExcluded(vips []netip.Addr) VRRPInstance {
	v.ExcludedAddresses = slices.DeleteFunc(slices.Clone(v.ExcludedAddresses), func(x ExcludedAddress) bool {
		return slices.Contains(vips, x.Address.Addr())
	})
	return v
}

// Keeping returns the object with some addresses of its previous form.
func (v AnycastAddress) Keeping(previous AnycastAddress, vips []netip.Addr) AnycastAddress {
	kept := slices.DeleteFunc(slices.Clone(vips), func(vip netip.Addr) bool { return !slices.Contains(previous.Addresses, vip) })
	v.Addresses = slices.SortedFunc(slices.Values(append(kept, v.Addresses...)), netip.Addr.Compare)
	return v
}

// WithoutVIPs reverses Keeping.
func (v AnycastAddress) WithoutVIPs(vips []netip.Addr) AnycastAddress {
	v.Addresses = slices.DeleteFunc(slices.Clone(v.Addresses), func(vip netip.Addr) bool { return slices.Contains(vips, vip) })
	return v
}
