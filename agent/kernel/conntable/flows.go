package conntable

import (
	"iter"
	"net/netip"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// maxFlowScan is how many entries count reads. A drain calls it every second.
const maxFlowScan = 20_000

// Flows counts the UDP flows of a real server, including those whose virtual server is uncertain. It gives up on a large table.
func Flows(table iter.Seq[Entry], d spec.Desired, server spec.ServerKey) (n uint64, known bool) {
	services := indexServices(d)
	return count(table, func(e Entry) bool {
		if e.Protocol != "UDP" || e.IsTemplate() || e.Server.Addr() != server.Address.Addr() {
			return false
		}

		name := services.of(e)
		return name == "" || name == server.VirtualServer
	})
}

// ProbeTemplates counts the persistence templates that certainly lead only the probes of directors to a real server. It finds none
// in a large table.
func ProbeTemplates(table iter.Seq[Entry], d spec.Desired, server spec.ServerKey, directors map[netip.Addr]bool) uint64 {
	// The template of a service with several ports has only the server's address.
	sharesAddress := false
	for other := range d.RealServers[server.VirtualServer] {
		sharesAddress = sharesAddress || other != server.Address && other.Addr() == server.Address.Addr()
	}
	anyPort := netip.AddrPortFrom(server.Address.Addr(), 0)

	services := indexServices(d)
	n, _ := count(table, func(e Entry) bool {
		leadsThere := e.Server == server.Address || e.Server == anyPort && !sharesAddress

		// A probe completes no handshake, so an assured template is that of a real client on the director.
		isProbe := directors[e.Client.Addr()] && e.State != "ASSURED"
		return e.IsTemplate() && leadsThere && isProbe && services.of(e) == server.VirtualServer
	})
	return n
}

func count(table iter.Seq[Entry], matches func(Entry) bool) (n uint64, known bool) {
	read := 0
	for e := range table {
		if read++; read > maxFlowScan {
			return 0, false
		}
		if matches(e) {
			n++
		}
	}

	// The kernel has counted connections, so an empty table could not be read.
	return n, read > 0
}
