package doctor

import (
	"context"
	"fmt"
	"net/netip"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func serverAnswersARP() Cause {
	return Cause{
		Name:    "server_answers_arp",
		Symptom: "With `dr`, some clients always reach the same real server, and fail while it is down: the server replies to ARP for the VIP",
		Remedy: "On the real server, set `arp_ignore = 1` and `arp_announce = 2` for `all`, and put IPv6 VIPs on `lo`. Then run " +
			"`ip neigh flush to 192.0.2.100` on the clients' router",
		find: findServerAnswersARP,
	}
}

func findServerAnswersARP(_ context.Context, d *Director) (all spec.Warnings, _ error) {
	holders, err := d.holders()
	if err != nil {
		return nil, err
	}

	type which struct {
		server netip.Addr
		family spec.Family
	}
	named := map[which]bool{}
	for _, h := range holders {
		one := which{h.Server, spec.FamilyOf(h.Address)}
		if !h.Server.IsValid() || named[one] {
			continue
		}
		named[one] = true

		remedy, command := "persist the change in /etc/sysctl.d", spec.HideVIPsFromARP
		if h.Address.Is6() {
			remedy = "move the address from its interface to lo, where neighbor discovery does not expose it"
			command = fmt.Sprintf("ip address add %s/128 dev lo", h.Address)
		}
		all = append(all, spec.Warning{
			Object:  spec.KindRealServer.Named(h.Server.String()),
			Message: fmt.Sprintf("the server replies to ARP or neighbor discovery for %s, so some clients bypass the director", h.Address),
			Fix: spec.FixByRunning(fmt.Sprintf("fix the server, then flush %s from the neighbor cache of the clients' router. "+
				"On the server, %s, and run", h.Address, remedy), command),
		})
	}
	return all, nil
}
