package spec

import "net/netip"

// Desired returns the VRRP instances, virtual servers, real servers, check scripts and IPVS settings that a snapshot shows.
func (s *Snapshot) Desired() Desired {
	d := Desired{
		VRRPInstances:  Specs(s.VRRPInstances),
		VirtualServers: map[string]VirtualServer{},
		RealServers:    Servers[RealServer]{},
		CheckScripts:   Specs(s.CheckScripts),
	}
	if s.IPVSSettings != nil {
		d.IPVSSettings = &s.IPVSSettings.Spec
	}

	for name, v := range s.VirtualServers {
		d.VirtualServers[name] = v.Spec
		for address, server := range v.RealServers {
			if at, err := netip.ParseAddrPort(address); err == nil {
				d.RealServers.Put(ServerKey{VirtualServer: name, Address: at}, server.Spec)
			}
		}
	}
	return d
}
