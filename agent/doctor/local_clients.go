package doctor

import (
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func localClients() Cause {
	return Cause{
		Name:    "local_clients",
		Symptom: "Advice: with `dr` or `tunnel`, programs on the active director cannot connect to its VIP",
		Remedy:  "Set `sysctls.accept_local` in `lvs_ipvs_settings`, and give the VIP the prefix length of its subnet",
		Advises: true,
		find: func(_ context.Context, d *Director) (spec.Warnings, error) {
			for _, name := range slices.Sorted(maps.Keys(d.Desired.VRRPInstances)) {
				if found, err := d.localClientsOf(name); found != nil || err != nil {
					return found, err // one is enough, since the fix is the same
				}
			}
			return nil, nil
		},
	}
}

// localClientsOf explains why a real server's responses from a VIP of an instance would not reach a local program.
func (d *Director) localClientsOf(instance string) (spec.Warnings, error) {
	v, own := d.Desired.VRRPInstances[instance], d.ownAddresses()
	for _, vip := range v.VirtualAddresses {
		server, direct := d.firstServer(func(key spec.ServerKey, service *spec.VirtualServer, method spec.ForwardingMethod) bool {
			return service.Address == vip.Addr() && method != spec.NAT && own[key.Address.Addr()] == ""
		})
		if !direct || !vip.Addr().Is4() {
			continue
		}
		accepts, err := interfaceSetting(v.Interface, "accept_local")
		w := spec.Warning{
			Object: spec.KindVirtualServer.Named(server.VirtualServer),
			Message: fmt.Sprintf("while this director is active, its own programs cannot connect to %s, because the kernel "+
				"drops responses from a local address. Other clients are not affected", vip.Addr()),
			Fix: "if local programs need the service, set sysctls = { accept_local = true } in lvs_ipvs_settings",
		}
		switch {
		case err != nil:
			return nil, err
		case v.VirtualMAC || !d.isSecondary(v, vip):
			w.Message = fmt.Sprintf("while this director is active, its own programs connect to %s from that same address, so "+
				"the responses of real servers never return. Other clients are not affected", vip.Addr())
			w.Fix += ", and either bind those programs to the director's own address, or give the VIP the prefix length of " +
				"that address and omit virtual_mac"
		case accepts != 0:
			continue
		}
		return spec.Warnings{w}, nil
	}
	return nil, nil
}

// isSecondary reports whether a VIP is in the subnet of a permanent address, which local clients then use as their source.
func (d *Director) isSecondary(v spec.VRRPInstance, vip netip.Prefix) bool {
	return slices.ContainsFunc(d.Status.Facts.Interfaces[v.Interface].Addresses, func(p netip.Prefix) bool {
		return p.Masked() == vip.Masked() && !slices.Contains(v.VIPs(), p.Addr())
	})
}
