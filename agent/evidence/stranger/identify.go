package stranger

import (
	"context"
	"net/netip"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// maxCompared bounds the probes that identify one stranger.
const maxCompared = 32

// identity is the result of comparing a stranger with the real servers that need its VIP.
type identity struct {
	// server is the one with the stranger's MAC address, if any has it.
	server netip.Addr
	// compared counts the servers that were probed.
	compared int
}

// identify finds out whether a stranger is a real server, which needs other advice. It probes only once a stranger is about to be
// reported, and again after the stranger or the number of servers has changed. mac is "" without a reply.
func (w *Watcher) identify(ctx context.Context, v vip, mac string) identity {
	w.mu.Lock()
	known := w.suspects[v.address]
	w.mu.Unlock()

	isDue := mac != "" && known.replies+1 >= confirmAfter
	if !isDue {
		return identity{}
	}

	servers := w.serversWith(v)
	if mac == known.mac && len(servers) == known.compared {
		return known.identity
	}

	found := identity{compared: len(servers)}
	replies, _ := w.Network.Survey(ctx, v.iface, servers, replyTime) // after an error, the advice stays general
	for _, r := range replies {
		if r.MAC.String() == mac {
			found.server = r.Address
		}
	}
	return found
}

// serversWith returns the real servers that need a VIP. It returns none if the directors are real servers too, because a
// director with the VIP on its interface has another problem.
func (w *Watcher) serversWith(v vip) (servers []netip.Addr) {
	d := w.Desired()
	for name, service := range d.VirtualServers {
		if service.Address != v.address {
			continue
		}

		for address, server := range d.RealServers[name] {
			if server.Method(&service) != spec.NAT && spec.FamilyOf(address.Addr()) == v.family {
				servers = append(servers, address.Addr())
			}
		}
	}

	own, _, err := w.Network.Identity(v.iface)
	isServer := func(p netip.Prefix) bool { return slices.Contains(servers, p.Addr()) }
	if err != nil || slices.ContainsFunc(own, isServer) {
		return nil
	}

	slices.SortFunc(servers, netip.Addr.Compare)
	servers = slices.Compact(servers)
	return servers[:min(len(servers), maxCompared)]
}
