package doctor

import (
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func sendRedirects() Cause {
	return Cause{
		Name: "send_redirects",
		Symptom: "With `nat` and real servers on the VIP's network, connections hang after a while: ICMP redirects make the real " +
			"servers bypass the director",
		Remedy: "On directors, set `send_redirects = 0` for the interface and for `all`",
		Free:   true,
		find:   findSendRedirects,
	}
}

func findSendRedirects(_ context.Context, d *Director) (all spec.Warnings, _ error) {
	carriers := d.carriers()
	for _, iface := range slices.Sorted(maps.Keys(carriers)) {
		on, err := interfaceSetting(iface, "send_redirects")
		if err != nil {
			return all, err
		}
		if on == 0 {
			continue
		}

		if server, found := d.redirectedServer(iface, carriers[iface]); found {
			all = append(all, spec.Warning{
				Object: spec.Subject{Name: fmt.Sprintf("net.ipv4.conf.%s.send_redirects", iface)},
				Message: fmt.Sprintf("nat server %s on its VIP's network needs a return route through this director, or source_nat. "+
					"If it has that route, ICMP redirects can later override it, because the value is 1 for this interface or for all",
					server),
				Fix: persistently(iface, "send_redirects=0"),
			})
		}
	}
	return all, nil
}

// redirectedServer returns a real server that a redirect on an interface would send past the director.
func (d *Director) redirectedServer(iface string, vips []netip.Prefix) (_ spec.ServerKey, found bool) {
	return d.firstServer(func(key spec.ServerKey, service *spec.VirtualServer, method spec.ForwardingMethod) bool {
		server := key.Address.Addr()

		// With source NAT, the server responds to the director's own address, which no redirect can change.
		if method != spec.NAT || service.SourceNAT != nil || !server.Is4() {
			return false
		}

		isVIP := func(p netip.Prefix) bool { return p.Addr() == service.Address }
		containsServer := func(p netip.Prefix) bool { return p.Contains(server) }
		networks := d.Status.Facts.Interfaces[iface].Addresses
		return slices.ContainsFunc(vips, isVIP) && slices.ContainsFunc(networks, containsServer)
	})
}
