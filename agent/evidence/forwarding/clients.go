package forwarding

import (
	"context"
	"iter"
	"net/netip"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/conntable"
	"github.com/lvs-director/terraform-provider-lvs/internal/hostinfo/sysctl"
)

// connectionSample is how many connections are searched for clients.
const connectionSample = 3000

// natClients returns some clients that this director has recently forwarded, by VIP and port. It returns none if
// the user's netfilter rules may rewrite their addresses, because then the real servers need no route to them.
func natClients(own map[netip.Addr]string, partners []netip.Addr, ownsConntrack func() bool) map[netip.AddrPort][]netip.Addr {
	conntrack, err := sysctl.Named("net.ipv4.vs.conntrack").Int()
	if err != nil {
		return nil
	}
	if conntrack != 0 && !ownsConntrack() {
		return nil
	}
	return clientsIn(conntable.All(), own, partners)
}

// partnerAddresses returns those of the other directors. Their test connections are in the table too, and the route back to them
// shows nothing about that to the clients.
func (d *Director) partnerAddresses(ctx context.Context) (all []netip.Addr) {
	if d.Partners == nil {
		return nil
	}

	partners, _ := d.Partners(ctx) // the cause partner_differs reports those that cannot be read
	for _, s := range partners {
		all = append(all, s.Addresses...)
	}
	return all
}

// ownsConntrack reports whether net.ipv4.vs.conntrack is on for source NAT, and not at the user's request.
func (d *Director) ownsConntrack() bool {
	if requested := d.configuredSysctls().Conntrack != nil; requested {
		return false
	}
	return d.translates()
}

// translates reports whether a service has source NAT, or had it since the boot.
func (d *Director) translates() bool {
	return d.Translating || d.Status.IPVSSettings.ImplicitConntrack || len(d.Desired.SourceNATServices()) > 0
}

// clientsIn returns up to probeAttempts remote clients for each of the director's own VIPs, by port and under port 0.
func clientsIn(table iter.Seq[conntable.Entry], own map[netip.Addr]string, partners []netip.Addr) map[netip.AddrPort][]netip.Addr {
	clients := map[netip.AddrPort][]netip.Addr{}
	read := 0
	for e := range table {
		read++
		if read > connectionSample {
			break
		}

		_, fromHere := own[e.Client.Addr()]
		_, hasVIP := own[e.Virtual.Addr()]
		forwardedHere := hasVIP && e.Local && !e.IsTemplate()
		if !forwardedHere || fromHere || slices.Contains(partners, e.Client.Addr()) {
			continue
		}

		for _, at := range []netip.AddrPort{e.Virtual, netip.AddrPortFrom(e.Virtual.Addr(), 0)} {
			if len(clients[at]) < probeAttempts && !slices.Contains(clients[at], e.Client.Addr()) {
				clients[at] = append(clients[at], e.Client.Addr())
			}
		}
	}
	return clients
}
