package doctor

import (
	"context"
	"fmt"
	"net/netip"

	"github.com/lvs-director/terraform-provider-lvs/agent/evidence/forwarding"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func tunnelTooNarrow() Cause {
	return Cause{
		Name:    "tunnel_too_narrow",
		Symptom: "With `tunnel`, short requests work but uploads hang: full-size packets exceed the MTU once encapsulated",
		Remedy:  "On the real servers, run `iptables -t mangle -A OUTPUT -p tcp --tcp-flags SYN SYN -j TCPMSS --set-mss 1440`",
		find:    findTunnelTooNarrow,
	}
}

func findTunnelTooNarrow(_ context.Context, d *Director) (all spec.Warnings, _ error) {
	serverProbes, err := d.serverProbes()
	if err != nil {
		return nil, err
	}

	// A server needs one size for all of its services of a family: the smallest.
	type sizeOf struct {
		server netip.Addr
		family spec.Family
	}
	smallest := map[sizeOf]int{}
	at := map[sizeOf]int{}
	for _, a := range serverProbes {
		if a.Method != spec.Tunnel || a.SegmentSize == 0 {
			continue
		}

		mtu, err := a.MTU()
		if err != nil {
			return nil, err
		}
		headers, wrapping := a.Overhead()
		fits := mtu - headers - wrapping
		if a.SegmentSize <= fits {
			continue
		}

		one := sizeOf{a.Key.Address.Addr(), spec.FamilyOf(a.To.Addr())}
		if size, named := smallest[one]; !named {
			at[one] = len(all)
			all = append(all, spec.Warning{})
		} else if size <= fits {
			continue
		}
		smallest[one] = fits

		firewall := "iptables"
		if a.To.Addr().Is6() {
			firewall = "ip6tables"
		}
		all[at[one]] = spec.Warning{
			Object: spec.KindRealServer.Named(a.Key.String()),
			Message: fmt.Sprintf("the server advertises an MSS of %d bytes, but only %d fit: the MTU of the path to it is %d, and "+
				"the tunnel overhead is %d",
				a.SegmentSize, fits, mtu, wrapping),
			Fix: forwarding.FixOnServer(
				fmt.Sprintf("%s -t mangle -A OUTPUT -p tcp --tcp-flags SYN SYN -j TCPMSS --set-mss %d", firewall, fits)),
		}
	}
	return all, nil
}
