package doctor

import (
	"context"
	"fmt"
	"net/netip"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func serverLacksAddress() Cause {
	return Cause{
		Name:    "server_lacks_address",
		Symptom: "with `dr` or `tunnel`, all checks pass and a share of the connections hangs: a real server does not take packets to the virtual address",
		Remedy:  "on the real server `arp_ignore = 1` and `arp_announce = 2`, then `ip address add 192.0.2.100/32 dev lo`; for a tunnel, its interface up and `rp_filter = 0`",
		find: func(_ context.Context, d *Director) (all spec.Warnings, _ error) {
			answers, err := d.answers()
			if err != nil {
				return nil, err
			}
			type missing struct {
				server netip.Addr
				cause  string
			}
			named := map[missing]bool{}
			var silent []string
			for _, a := range answers {
				at := a.at.Addr()
				f := spec.Warning{Object: spec.KindRealServer.Named(a.key.String())}
				switch {
				case a.method == spec.NAT:
					continue
				case !a.alive:
					silent = append(silent, a.key.String())
					continue
				case a.router.IsValid():
					f.Message = fmt.Sprintf("it is behind the router %s, and direct routing ends at a router: packets to %s come back from there", a.router, at)
					f.Fix = "put it on a network of the director, or use forwarding_method tunnel"
				case a.refused && a.listens:
					f.Message = fmt.Sprintf("it has %s, and nothing listens there on port %d: clients are refused", at, a.at.Port())
					f.Fix = "have its program listen on every address, or on this one as well"
				case a.answered || !a.asked():
					continue
				case d.isServer(at):
					f.Message = fmt.Sprintf("it does not answer on the VIP %s, which is the own address of another real server", at)
					f.Fix = "choose an unused address for the VIP"
				case a.method == spec.Tunnel:
					f.Message = fmt.Sprintf("it answers on its own address, and not on %s through the tunnel, where clients reach it", at)
					f.Fix = fmt.Sprintf("on it, see that the tunnel's interface is up and has %s/%d, and that rp_filter is 0 for it and for all", at, at.BitLen())
				case at.Is6():
					f.Message = fmt.Sprintf("it answers on its own address, and not on %s, where clients reach it: it lacks the address, or its firewall drops the packets", at)
					f.Fix = fmt.Sprintf("on it, ip address add %s/128 dev lo, and have it again after a reboot", at)
				default:
					f.Message = fmt.Sprintf("it answers on its own address, and not on %s, where clients reach it: it lacks the address, or its firewall drops the packets", at)
					// In this order, or it answers ARP for the address meanwhile.
					f.Fix = fmt.Sprintf("on it, first sysctl -w net.ipv4.conf.all.arp_ignore=1 net.ipv4.conf.all.arp_announce=2, then ip address add %s/32 dev lo, and have both again after a reboot", at)
				}
				// The address is missing for all services on it, and is named once.
				if problem := (missing{a.key.Address.Addr(), f.Message}); !named[problem] {
					named[problem] = true
					all = append(all, f)
				}
			}
			if silent != nil {
				return all, fmt.Errorf("%s: no answer over TCP on its own address, so that silence on the virtual one says nothing",
					strings.Join(silent, ", "))
			}
			return all, nil
		},
	}
}

// isServer reports whether a real server has this address.
func (d *Director) isServer(address netip.Addr) bool {
	_, found := d.firstServer(func(key spec.ServerKey, _ *spec.VirtualServer, _ spec.ForwardingMethod) bool {
		return key.Address.Addr() == address
	})
	return found
}
