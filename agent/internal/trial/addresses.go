package trial

import (
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/agent/internal/change/staging"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// tryAddresses rejects a write that takes an address from another host, or the gateway from NAT servers.
func (v *Verifier) tryAddresses(ctx context.Context, w Write, before, after spec.Desired) error {
	running := staging.Effective(before)
	isOld := func(a netip.Addr) bool {
		return running.SourceOf(a) != nil || before.SourceOf(a) != nil || slices.Contains(w.SharedVIPs, a)
	}
	if err := v.tryServerAddresses(running, after.Only(w.Kind, w.Key), isOld); err != nil || w.Kind != spec.KindVRRPInstance {
		return err
	}
	if err := v.tryGateways(w.Key, running, after); err != nil {
		return err
	}
	// Only the active director can distinguish a foreign host from the rightful holder. It is queried in the dry run,
	// before any write.
	added := after.VRRPInstances[w.Key]
	added.VirtualAddresses = slices.DeleteFunc(slices.Clone(added.VirtualAddresses), func(p netip.Prefix) bool { return isOld(p.Addr()) })
	added.ExcludedAddresses = slices.DeleteFunc(slices.Clone(added.ExcludedAddresses), func(x spec.ExcludedAddress) bool { return isOld(x.Address.Addr()) })
	if len(added.VirtualAddresses)+len(added.ExcludedAddresses) == 0 || !v.isActive(w.Key) {
		return nil
	}
	if err := v.AddressConflict(ctx, spec.Desired{VRRPInstances: map[string]spec.VRRPInstance{w.Key: added}}); err != nil {
		return &spec.Regression{RetryFor: siblingWait, Reason: fmt.Sprintf(
			"VRRP instance %q would cause an address conflict: %v. Choose an unused address, or remove it from that host first", w.Key, err)}
	}
	return ctx.Err()
}

// tryServerAddresses rejects a new VIP that is the address of a healthy real server. A service may forward to a port of
// its own VIP, though.
func (v *Verifier) tryServerAddresses(running, written spec.Desired, isOld func(netip.Addr) bool) error {
	for key := range running.RealServers.All() {
		address := key.Address.Addr()
		if written.SourceOf(address) == nil || isOld(address) || running.VirtualServers[key.VirtualServer].Address == address {
			continue
		}
		if status, _ := v.Services.ServiceStatus(key.VirtualServer); status.RealServers[key.Address.String()].Healthy {
			return &spec.Regression{Reason: fmt.Sprintf("%s cannot become a VIP: it is the address of real server %s. Choose an "+
				"unused address, or remove that server in an earlier apply", address, key)}
		}
	}
	return nil
}

// tryGateways rejects a change of a VRRP instance that leaves working NAT servers without a possible gateway.
func (v *Verifier) tryGateways(instance string, running, after spec.Desired) error {
	for _, old := range gateways(running, running.Only(spec.KindVRRPInstance, instance)) {
		if after.SourceOf(old.Addr()) != nil || slices.ContainsFunc(gateways(running, after), old.Overlaps) {
			continue
		}
		for _, name := range slices.Sorted(maps.Keys(running.VirtualServers)) {
			service := running.VirtualServers[name]
			for address, server := range eligible(running, name, true).RealServers[name] {
				if server.Method(&service) == spec.NAT && old.Contains(address.Addr()) && v.levelOf(running, name) != down {
					return &spec.Regression{RetryFor: siblingWait, Reason: wouldStop(name, fmt.Sprintf("it uses nat, and the change removes "+
						"%s, the gateway of its servers. Add a new gateway first, move the servers' routes to it, and remove the old "+
						"one in a later apply", old.Addr()))}
				}
			}
		}
	}
	return nil
}

// gateways returns the running VIPs that no virtual server uses and that the VRRP instances of d have.
func gateways(running, d spec.Desired) (all []netip.Prefix) {
	used := map[netip.Addr]bool{}
	for _, service := range running.VirtualServers {
		used[service.Address] = true
	}
	for _, instance := range d.VRRPInstances {
		for _, addresses := range instance.AddressesOn() {
			all = append(all, slices.DeleteFunc(addresses, func(p netip.Prefix) bool {
				return used[p.Addr()] || running.SourceOf(p.Addr()) == nil
			})...)
		}
	}
	slices.SortFunc(all, netip.Prefix.Compare)
	return all
}
