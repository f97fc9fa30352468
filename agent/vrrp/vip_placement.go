package vrrp

import (
	"cmp"
	"errors"
	"net/netip"

	"github.com/lvs-director/terraform-provider-lvs/internal/sets"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// placedVIP is an address, the interface that it belongs to, and its label there.
type placedVIP struct {
	iface  string
	prefix netip.Prefix
	label  string
}

// addressKey identifies an address on an interface, whatever its prefix length.
type addressKey struct {
	iface   string
	address netip.Addr
}

func (p placedVIP) key() addressKey { return addressKey{p.iface, p.prefix.Addr()} }

// placeVIPs returns the addresses of an instance with their interfaces, those in adverts first. With a
// virtual MAC the addresses of the parent interface go to the virtual one.
func placeVIPs(v spec.VRRPInstance) []placedVIP {
	virtual, has := v.VirtualLink()
	place := func(iface string, p netip.Prefix, label string) placedVIP {
		iface = cmp.Or(iface, v.Interface)
		if has && iface == virtual.Parent {
			return placedVIP{virtual.Name, withoutSubnet(p), label}
		}
		return placedVIP{iface, p, label}
	}

	all := make([]placedVIP, 0, len(v.VirtualAddresses)+len(v.ExcludedAddresses))
	for _, p := range v.VirtualAddresses {
		all = append(all, place(v.InterfaceOf(p), p, v.AddressOptions[p].Label))
	}
	for _, x := range v.ExcludedAddresses {
		all = append(all, place(x.Interface, x.Address, x.Label))
	}
	return all
}

// virtualLinkName returns the name of the instance's interface with the virtual MAC, or "".
func virtualLinkName(v spec.VRRPInstance) string {
	l, _ := v.VirtualLink()
	return l.Name
}

// withoutSubnet turns an address into a host prefix, because packets to the subnet have to leave through the parent
// interface. A link-local address keeps its subnet: each interface has its own, and replies need the route.
func withoutSubnet(p netip.Prefix) netip.Prefix {
	if p.Addr().IsLinkLocalUnicast() && p.Addr().Is6() {
		return p
	}
	return netip.PrefixFrom(p.Addr(), p.Addr().BitLen())
}

// byInterface calls f once for each interface, in the order in which the interfaces first occur.
func byInterface(list []placedVIP, f func(iface string, addresses []netip.Prefix) error) error {
	var interfaces []string
	of := map[string][]netip.Prefix{}
	for _, p := range list {
		if of[p.iface] == nil {
			interfaces = append(interfaces, p.iface)
		}
		of[p.iface] = append(of[p.iface], p.prefix)
	}

	var errs []error
	for _, iface := range interfaces {
		errs = append(errs, f(iface, of[iface]))
	}
	return errors.Join(errs...)
}

func prefixesOf(list []placedVIP) []netip.Prefix {
	all := make([]netip.Prefix, len(list))
	for i, p := range list {
		all[i] = p.prefix
	}
	return all
}

// alsoIn returns the addresses that are also in w.
func alsoIn(addresses []placedVIP, w *desired) []placedVIP {
	if w == nil || len(addresses) == 0 {
		return nil
	}
	return sets.Difference(addresses, sets.Difference(addresses, w.addresses))
}

func addrs(prefixes []netip.Prefix) []netip.Addr {
	list := make([]netip.Addr, len(prefixes))
	for i, p := range prefixes {
		list[i] = p.Addr()
	}
	return list
}

// on returns the interface and family on which the address is announced.
func (p placedVIP) on() interfaceFamily {
	return interfaceFamily{p.iface, spec.FamilyOf(p.prefix.Addr())}
}
