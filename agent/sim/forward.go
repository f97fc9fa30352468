package sim

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"syscall"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/agent/sim/memsync"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// The site's firewall marks the packets to the VIPs of the web service.
var markedVIPs = netip.MustParsePrefix("192.0.2.100/31")

const webMark = 7

// segment is a kind of client packet.
type segment int

const (
	syn segment = iota
	data
	fin
)

// path is where IPVS sends a packet. Without a server, the packet goes to the director's own sockets.
type path struct {
	memsync.Conn
	tunnelPort uint16
}

// balance follows ip_vs_in of Linux 6.1 for one packet.
func (k *kernel) balance(key memsync.Key, kind segment) (p path, err error) {
	if k.sysctl("net.ipv4.vs.backup_only") != 0 && k.daemons().Backup != nil {
		return path{}, nil
	}
	k.Edit(func(table ipvs.Table) {
		var known bool
		p.Conn, known = k.connections.Lookup(key)
		if known && kind == syn && k.reschedules(table, p.Conn) {
			k.connections.Remove(key)
			p, known = path{}, false
		}
		if !known && (kind == syn || k.sysctl("net.ipv4.vs.sloppy_tcp") != 0) {
			p.Conn, err = k.schedule(table, key)
		}
		d, available := destinationOf(table, p.Conn)
		if p.tunnelPort = d.Tunnel.Port; p.Server.IsValid() && !available {
			if err = dropped(k.director.name + " has removed " + p.Server.String()); k.sysctl("net.ipv4.vs.expire_nodest_conn") != 0 {
				k.connections.Remove(key)
			}
		}
	})
	return p, err
}

func destinationOf(table ipvs.Table, c memsync.Conn) (ipvs.Destination, bool) {
	servers := table[serviceOf(&c)].Destinations
	d, ok := servers[c.Server]
	if !ok {
		d, ok = servers[netip.AddrPortFrom(c.Server.Addr(), 0)]
	}
	return d, ok
}

// reschedules reports whether a SYN replaces an entry. Without NAT a director sees no FIN from the server, so a closed
// entry stays in FIN_WAIT, which only conn_reuse_mode 2 replaces.
func (k *kernel) reschedules(table ipvs.Table, c memsync.Conn) bool {
	mode := k.sysctl("net.ipv4.vs.conn_reuse_mode")
	d, _ := destinationOf(table, c)
	return d.Weight == 0 && k.sysctl("net.ipv4.vs.expire_nodest_conn") != 0 ||
		c.State == memsync.Reset && mode != 0 || c.State == memsync.Closed && (mode&2 != 0 || mode != 0 && c.Method == spec.NAT)
}

// schedule returns a new entry, which has no server if no service matches.
func (k *kernel) schedule(table ipvs.Table, key memsync.Key) (memsync.Conn, error) {
	c := memsync.Conn{Key: key}
	if _, marked := table[ipvs.MarkKey(webMark, ipvs.IPv4)]; marked && markedVIPs.Contains(key.Virtual.Addr()) {
		c.Mark = webMark
	}
	service, exists := table[serviceOf(&c)]
	if !exists {
		return c, nil
	}
	template := key
	template.Client = netip.AddrPortFrom(key.Client.Addr(), 0)
	if earlier, ok := k.connections.Lookup(template); ok && service.Persistence.Timeout > 0 {
		if d, available := destinationOf(table, earlier); available && (d.Weight > 0 || k.sysctl("net.ipv4.vs.expire_quiescent_template") == 0) {
			c.Server = earlier.Server
		}
	}
	if !c.Server.IsValid() {
		server, ok := k.choose(serviceOf(&c), service, key.Client)
		if !ok {
			return c, fmt.Errorf("%s has no server for %s: %w", k.director.name, key.Virtual, syscall.ECONNREFUSED)
		}
		c.Server = netip.AddrPortFrom(server.Addr(), cmp.Or(server.Port(), key.Virtual.Port()))
	}
	d, _ := destinationOf(table, c)
	if c.Method = spec.ForwardingMethod(d.Forwarding.String()); service.Persistence.Timeout > 0 {
		sticky := c
		sticky.Key, sticky.Persistence = template, time.Duration(service.Persistence.Timeout)*time.Second
		k.connections.Forward(sticky)
	}
	return c, nil
}

// choose is the scheduler. sh and mh hash consistently, and all others take turns. A weight is zero or not.
func (k *kernel) choose(key ipvs.ServiceKey, service ipvs.Service, client netip.AddrPort) (netip.AddrPort, bool) {
	servers := service.Addresses()
	hashes := service.Scheduler == "sh" || service.Scheduler == "mh"
	if hashes {
		var port uint64
		if service.Flags&ipvs.SchedulerF2 != 0 {
			port = uint64(client.Port())
		}
		rank := func(a netip.AddrPort) uint64 { return k.director.world.hash(port, uint64(lastByte(a.Addr()))) }
		slices.SortFunc(servers, func(a, b netip.AddrPort) int { return cmp.Compare(rank(a), rank(b)) })
		if service.Flags&ipvs.SchedulerF1 == 0 {
			servers = servers[:min(1, len(servers))]
		}
	}
	servers = slices.DeleteFunc(servers, func(a netip.AddrPort) bool {
		d := service.Destinations[a]
		if d.Weight == 0 || d.UpperThreshold == 0 {
			return d.Weight == 0
		}
		n := k.count(key, a)
		return n.Active+n.Inactive >= d.UpperThreshold
	})
	switch k.turn++; {
	case len(servers) == 0:
		return netip.AddrPort{}, false
	case hashes:
		return servers[0], true
	}
	return servers[k.turn%len(servers)], true
}
