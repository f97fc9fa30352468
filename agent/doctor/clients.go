package doctor

import (
	"encoding/binary"
	"io"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/sysctl"
)

const (
	connectionTable = "/proc/net/ip_vs_conn_sync"
	// connectionBytes is how much of the table is read, about 3,000 connections. Reading all of it takes quadratic time.
	connectionBytes = 256 << 10
)

// natClients returns some clients that this director has recently forwarded, by VIP and port. It returns none if
// netfilter may rewrite their addresses, because then the real servers need no route to them.
func natClients(own map[netip.Addr]string) map[netip.AddrPort][]netip.Addr {
	if on, err := sysctl.Named("net.ipv4.vs.conntrack").Int(); err != nil || on != 0 {
		return nil
	}
	f, err := os.Open(connectionTable)
	if err != nil {
		return nil // without IPVS there are no clients
	}
	defer func() { _ = f.Close() }()
	table, _ := io.ReadAll(io.LimitReader(f, connectionBytes)) // any part will do
	return parseClients(string(table), own)
}

// parseClients returns up to probeAttempts remote clients for each of the director's own VIPs, by port and under port 0.
func parseClients(table string, own map[netip.Addr]string) map[netip.AddrPort][]netip.Addr {
	clients := map[netip.AddrPort][]netip.Addr{}
	for line := range strings.Lines(table) {
		// Pro FromIP FPrt ToIP TPrt DestIP DPrt State Origin Expires
		fields := strings.Fields(line)
		if len(fields) < 10 || fields[8] != "LOCAL" {
			continue
		}
		client, vip := parseEndpoint(fields[1], fields[2]), parseEndpoint(fields[3], fields[4])
		_, local := own[client.Addr()]
		// A persistence template has no client port, and its address may be a network.
		if _, held := own[vip.Addr()]; !held || local || client.Port() == 0 {
			continue
		}
		for _, at := range []netip.AddrPort{vip, netip.AddrPortFrom(vip.Addr(), 0)} {
			if len(clients[at]) < probeAttempts && !slices.Contains(clients[at], client.Addr()) {
				clients[at] = append(clients[at], client.Addr())
			}
		}
	}
	return clients
}

// parseEndpoint reads an address and a port as the kernel prints them. It returns the zero value for anything else.
func parseEndpoint(address, port string) netip.AddrPort {
	a, err := netip.ParseAddr(address)
	if number, notHex := strconv.ParseUint(address, 16, 32); notHex == nil {
		a, err = netip.AddrFrom4([4]byte(binary.BigEndian.AppendUint32(nil, uint32(number)))), nil
	}
	p, portErr := strconv.ParseUint(port, 16, 16)
	if err != nil || portErr != nil {
		return netip.AddrPort{}
	}
	return netip.AddrPortFrom(a, uint16(p))
}
