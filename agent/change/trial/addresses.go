package trial

import (
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/agent/change/staging"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// tryAddresses rejects a write that takes an address from another host, or the gateway from NAT servers.
func (v *Verifier) tryAddresses(ctx context.Context, w Write, before, after spec.Desired) error {
	running := staging.Effective(before)
	isOld := func(a netip.Addr) bool {
		return running.SourceOf(a) != nil || before.SourceOf(a) != nil || slices.Contains(w.SharedVIPs, a)
	}

	if err := v.tryServerAddresses(running, after.Only(w.Kind, w.Key), isOld); err != nil {
		return err
	}
	if w.Kind != spec.KindVRRPInstance {
		return nil
	}

	if err := v.tryGateways(w.Key, running, after); err != nil {
		return err
	}
	return v.tryConflicts(ctx, w.Key, withoutAddresses(after.VRRPInstances[w.Key], isOld))
}

// withoutAddresses returns a VRRP instance without the matching virtual and excluded addresses.
func withoutAddresses(instance spec.VRRPInstance, matches func(netip.Addr) bool) spec.VRRPInstance {
	instance.VirtualAddresses = slices.DeleteFunc(slices.Clone(instance.VirtualAddresses), func(p netip.Prefix) bool {
		return matches(p.Addr())
	})
	instance.ExcludedAddresses = slices.DeleteFunc(slices.Clone(instance.ExcludedAddresses), func(x spec.ExcludedAddress) bool {
		return matches(x.Address.Addr())
	})
	return instance
}

// tryConflicts rejects a new address that another host uses. added is the VRRP instance with only its new addresses.
func (v *Verifier) tryConflicts(ctx context.Context, name string, added spec.VRRPInstance) error {
	if len(added.VirtualAddresses) == 0 && len(added.ExcludedAddresses) == 0 {
		return nil
	}

	// Only the active director can distinguish a foreign host from the rightful holder. It is queried in the dry run,
	// before any write.
	if !v.isActive(name) {
		return nil
	}

	if err := v.AddressConflict(ctx, spec.Desired{VRRPInstances: map[string]spec.VRRPInstance{name: added}}); err != nil {
		reason := fmt.Sprintf("VRRP instance %q would cause an address conflict: %v; %s; otherwise choose an unused address, "+
			"or free this one first", name, err, spec.KeepVIPOnServers)
		return &spec.Regression{RetryFor: SiblingWait, Reason: reason}
	}
	return ctx.Err()
}

// tryServerAddresses rejects a new VIP that is the address of a healthy real server. A service may forward to a port of
// its own VIP, though.
func (v *Verifier) tryServerAddresses(running, written spec.Desired, isOld func(netip.Addr) bool) error {
	for key := range running.RealServers.All() {
		address := key.Address.Addr()
		becomesVIP := written.SourceOf(address) != nil && !isOld(address)
		if !becomesVIP || running.VirtualServers[key.VirtualServer].Address == address {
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
		// If another gateway is already running on that network, the servers may have been moved to it.
		stays := after.SourceOf(old.Addr()) != nil
		if stays || slices.ContainsFunc(gateways(running, after), old.Overlaps) {
			continue
		}

		for _, name := range slices.Sorted(maps.Keys(running.VirtualServers)) {
			if hasNATServerIn(running, name, old) && v.levelOf(running, name) != down {
				why := fmt.Sprintf("it uses nat, and the change removes %s, the gateway of its servers. Add a new gateway first, "+
					"move the servers' routes to it, and remove the old one in a later apply", old.Addr())
				return &spec.Regression{RetryFor: SiblingWait, Reason: wouldStop(name, why)}
			}
		}
	}
	return nil
}

// hasNATServerIn reports whether a virtual server may send connections to a NAT server on a network.
func hasNATServerIn(d spec.Desired, name string, network netip.Prefix) bool {
	service := d.VirtualServers[name]
	for address, server := range eligible(d, name, withBackupServers).RealServers[name] {
		if server.Method(&service) == spec.NAT && network.Contains(address.Addr()) {
			return true
		}
	}
	return false
}

// gateways returns the running VIPs that no virtual server uses and that the VRRP instances of d have.
func gateways(running, d spec.Desired) (all []netip.Prefix) {
	used := map[netip.Addr]bool{}
	for _, service := range running.VirtualServers {
		used[service.Address] = true
	}
	isNoGateway := func(p netip.Prefix) bool { return used[p.Addr()] || running.SourceOf(p.Addr()) == nil }

	for _, instance := range d.VRRPInstances {
		for _, addresses := range instance.AddressesOn() {
			all = append(all, slices.DeleteFunc(addresses, isNoGateway)...)
		}
	}

	slices.SortFunc(all, netip.Prefix.Compare)
	return all
}
