package staging

import (
	"maps"
	"net/netip"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Effective returns the state that the director runs: the stored one, with each staged virtual server in its previous
// form.
func Effective(stored spec.Desired) spec.Desired {
	if len(stored.Stages) == 0 {
		return stored
	}

	d := stored
	d.VirtualServers = maps.Clone(stored.VirtualServers)
	d.RealServers = spec.Servers[spec.RealServer]{}
	maps.Copy(d.RealServers, stored.RealServers)

	for _, name := range slices.Sorted(maps.Keys(stored.Stages)) {
		stage := stored.Stages[name]
		d.VirtualServers[name] = stage.Service
		d.RealServers[name] = runningServers(stored, name)
		keepVIP(&d, stage)
	}
	return d
}

// runningServers returns the servers of a stage. While the virtual server itself is unchanged, new servers join them
// as they become healthy.
func runningServers(stored spec.Desired, name string) map[netip.AddrPort]spec.RealServer {
	stage := stored.Stages[name]
	if !spec.Equal(stage.Service, stored.VirtualServers[name]) {
		return stage.Servers
	}

	servers := map[netip.AddrPort]spec.RealServer{}
	maps.Copy(servers, stage.Servers)
	for address, server := range stored.RealServers[name] {
		if servers[address].Weight == 0 {
			server.InitialState = spec.InitialDown
			servers[address] = server
		}
	}
	return servers
}

// keepVIP restores the VIP of a stage if the edit has removed it. VRRP gets an excluded address, so that adverts are as
// configured.
func keepVIP(d *spec.Desired, stage spec.Stage) {
	if !hasLostVIP(*d, stage) {
		return
	}
	source := stage.VIP

	if v, ok := d.VRRPInstances[source.Name]; ok && source.Kind == spec.KindVRRPInstance {
		v.ExcludedAddresses = append(slices.Clip(v.ExcludedAddresses), source.Placement)
		d.VRRPInstances = maps.Clone(d.VRRPInstances)
		d.VRRPInstances[source.Name] = v
	}

	if v, ok := d.AnycastAddresses[source.Name]; ok && source.Kind == spec.KindAnycastAddress {
		v.Addresses = append(slices.Clip(v.Addresses), stage.Service.Address)
		slices.SortFunc(v.Addresses, netip.Addr.Compare)
		d.AnycastAddresses = maps.Clone(d.AnycastAddresses)
		d.AnycastAddresses[source.Name] = v
	}
}

// hasLostVIP reports whether the edit has removed the VIP of a stage, so that only the stage keeps it.
func hasLostVIP(d spec.Desired, stage spec.Stage) bool {
	return stage.VIP != nil && d.SourceOf(stage.Service.Address) == nil
}
