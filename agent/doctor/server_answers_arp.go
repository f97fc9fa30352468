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
		find: func(_ context.Context, d *Director) (all spec.Warnings, _ error) {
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
				one := which{h.server, spec.FamilyOf(h.address)}
				if !h.server.IsValid() || named[one] {
					continue
				}
				named[one] = true
				remedy := "on the server, run sysctl -w net.ipv4.conf.all.arp_ignore=1 net.ipv4.conf.all.arp_announce=2, and persist both in /etc/sysctl.d"
				if h.address.Is6() {
					remedy = fmt.Sprintf("on the server, move the address to lo, where neighbor discovery does not expose it: ip address "+
						"add %s/128 dev lo, then remove it from the other interface", h.address)
				}
				all = append(all, spec.Warning{
					Object:  spec.KindRealServer.Named(h.server.String()),
					Message: fmt.Sprintf("the server replies to ARP or neighbor discovery for %s, so some clients bypass the director", h.address),
					Fix:     fmt.Sprintf("%s; then ip neigh flush to %s on the clients' router", remedy, h.address),
				})
			}
			return all, nil
		},
	}
}
