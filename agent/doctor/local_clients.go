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
		Symptom: "Advice: with `dr` or `tunnel`, programs on a director cannot reach all servers through its VIP",
		Remedy:  "Set `sysctls.accept_local` in `lvs_ipvs_settings`",
		Advises: true,
		find:    findLocalClients,
	}
}

func findLocalClients(_ context.Context, d *Director) (spec.Warnings, error) {
	for _, name := range slices.Sorted(maps.Keys(d.Desired.VRRPInstances)) {
		if found := d.localClientsOf(name); found != nil {
			return found, nil // one is enough, since the fix is the same
		}
	}
	return nil, nil
}

// localClientsOf explains why a real server's responses from a VIP of an instance would not reach a local program.
func (d *Director) localClientsOf(instance string) spec.Warnings {
	v := d.Desired.VRRPInstances[instance]
	own := spec.InterfacesByAddress(d.Status.Facts.Interfaces)
	for _, vip := range v.VIPs() {
		server, direct := d.firstServer(func(key spec.ServerKey, service *spec.VirtualServer, method spec.ForwardingMethod) bool {
			return service.Address == vip && method != spec.NAT && own[key.Address.Addr()] == ""
		})
		if !direct || !vip.Is4() {
			continue
		}

		w := spec.Warning{Object: spec.KindVirtualServer.Named(server.VirtualServer)}
		switch {
		case !d.Desired.AcceptsLocalClients():
			w.Message = fmt.Sprintf("while this director is active, its own programs cannot reach other hosts through %s, because "+
				"the kernel drops responses from a local address. Other clients are not affected", vip)
			w.Fix = "if local programs need the service, set sysctls = { accept_local = true } in lvs_ipvs_settings"
		case d.onLoopback(vip):
			w.Message = fmt.Sprintf("%s is on lo, so while this director is a backup, its own programs reach only its own server. "+
				"Other clients are not affected", vip)
			w.Fix = "if local programs must outlive that server, give them the addresses of the other servers too"
		default:
			continue
		}
		return spec.Warnings{w}
	}
	return nil
}

func (d *Director) onLoopback(vip netip.Addr) bool {
	return slices.ContainsFunc(d.Status.Facts.Interfaces["lo"].Addresses, func(p netip.Prefix) bool { return p.Addr() == vip })
}
