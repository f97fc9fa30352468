package moves

import (
	"context"
	"net/netip"
	"slices"
)

// clientsByEndpoint has the remote ends of the TCP connections to this director's own programs.
type clientsByEndpoint = map[netip.AddrPort][]netip.AddrPort

func (p *Probation) listClients(_ context.Context, endpoints []netip.AddrPort) clientsByEndpoint {
	clients, _ := p.config.Clients(endpoints) // without them, only the witness counts
	return clients
}

func hasNew(clients, former []netip.AddrPort) bool {
	known := make(map[netip.AddrPort]bool, len(former))
	for _, client := range former {
		known[client] = true
	}
	return slices.ContainsFunc(clients, func(client netip.AddrPort) bool { return !known[client] })
}
