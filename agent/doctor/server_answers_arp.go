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
		Symptom: "with `dr`, some clients always reach the same real server, and nobody while it is down: it answers when somebody asks who has the virtual address",
		Remedy:  "on the real server `arp_ignore = 1` and `arp_announce = 2` for `all`; IPv6 addresses on `lo`; then `ip neigh flush to 192.0.2.100` on the clients' router",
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
				remedy := "on it, sysctl -w net.ipv4.conf.all.arp_ignore=1 net.ipv4.conf.all.arp_announce=2, and both in a file in /etc/sysctl.d"
				if h.address.Is6() {
					remedy = fmt.Sprintf("on it, move the address to lo, whose IPv6 addresses nobody is told of: ip address add %s/128 dev lo, then take it off the other interface", h.address)
				}
				all = append(all, spec.Warning{
					Object:  spec.KindRealServer.Named(h.server.String()),
					Message: fmt.Sprintf("it says that it has %s when somebody asks, so that some clients reach it past the director", h.address),
					Fix:     fmt.Sprintf("%s; then ip neigh flush to %s on the clients' router", remedy, h.address),
				})
			}
			return all, nil
		},
	}
}
