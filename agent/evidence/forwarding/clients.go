package forwarding

import (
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
func (d Director) natClients(notClients []netip.Addr) map[netip.AddrPort][]netip.Addr {
	conntrack, err := sysctl.Named("net.ipv4.vs.conntrack").Int()
	if err != nil {
		return nil
	}
	if conntrack != 0 && !d.ownsConntrack() {
		return nil
	}
	return clientsIn(conntable.All(), d.ownAddresses(), notClients)
}

// ownsConntrack reports whether net.ipv4.vs.conntrack is on for source NAT, and not at the user's request.
func (d Director) ownsConntrack() bool {
	settings := d.Desired.IPVSSettings
	requested := settings != nil && settings.Sysctls != nil && settings.Sysctls.Conntrack != nil
	translates := d.Translating || len(d.Desired.SourceNATServices()) > 0
	return translates && !requested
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
