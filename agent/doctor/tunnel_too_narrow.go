package doctor

import (
	"context"
	"fmt"
	"net/netip"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func tunnelTooNarrow() Cause {
	return Cause{
		Name:    "tunnel_too_narrow",
		Symptom: "With `tunnel`, short requests work but uploads hang: full-size packets exceed the MTU once encapsulated",
		Remedy:  "On the real servers, run `iptables -t mangle -A OUTPUT -p tcp --tcp-flags SYN SYN -j TCPMSS --set-mss 1440`",
		find: func(_ context.Context, d *Director) (all spec.Warnings, _ error) {
			answers, err := d.answers()
			if err != nil {
				return nil, err
			}
			// A server needs one size for all of its services of a family: the smallest.
			type sizeOf struct {
				server netip.Addr
				family spec.Family
			}
			smallest, at := map[sizeOf]int{}, map[sizeOf]int{}
			for _, a := range answers {
				if a.method != spec.Tunnel || a.segmentSize == 0 {
					continue
				}
				headers, firewall := ipv4Header+tcpHeader, "iptables"
				if a.at.Addr().Is6() {
					headers, firewall = ipv6Header+tcpHeader, "ip6tables"
				}
				wrapping := tunnelHeader(a.key.Address.Addr(), a.tunnel)
				fits := a.room - headers - wrapping
				if a.segmentSize <= fits {
					continue
				}
				one := sizeOf{a.key.Address.Addr(), spec.FamilyOf(a.at.Addr())}
				if size, named := smallest[one]; !named {
					at[one], all = len(all), append(all, spec.Warning{})
				} else if size <= fits {
					continue
				}
				smallest[one] = fits
				all[at[one]] = spec.Warning{
					Object: spec.KindRealServer.Named(a.key.String()),
					Message: fmt.Sprintf("the server advertises an MSS of %d bytes, but only %d fit: the MTU of the path to it is %d, and "+
						"the tunnel overhead is %d",
						a.segmentSize, fits, a.room, wrapping),
					Fix: fmt.Sprintf("on the server, run %s -t mangle -A OUTPUT -p tcp --tcp-flags SYN SYN -j TCPMSS --set-mss %d, and make it persistent",
						firewall, fits),
				}
			}
			return all, nil
		},
	}
}
