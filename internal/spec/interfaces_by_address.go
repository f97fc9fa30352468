package spec

import "net/netip"

// InterfacesByAddress maps each address of a host's interfaces to the name of its interface.
func InterfacesByAddress(interfaces map[string]NetworkInterface) map[netip.Addr]string {
	all := map[netip.Addr]string{}
	for name, i := range interfaces {
		for _, p := range i.Addresses {
			all[p.Addr()] = name
		}
	}
	return all
}
