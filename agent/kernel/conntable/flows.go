package conntable

import (
	"iter"
	"net/netip"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// maxFlowScan is how many entries Flows reads. A drain calls it every second.
const maxFlowScan = 20_000

// Flows counts the UDP flows of a real server, including those whose virtual server is uncertain. It gives up on a large table.
func Flows(table iter.Seq[Entry], d spec.Desired, server spec.ServerKey) (n uint64, known bool) {
	services, read := indexServices(d), 0
	for e := range table {
		if read++; read > maxFlowScan {
			return 0, false
		}
		if e.Protocol != "UDP" || e.IsTemplate() || e.Server.Addr() != server.Address.Addr() {
			continue
		}

		if name := services.of(e); name == "" || name == server.VirtualServer {
			n++
		}
	}

	// The kernel has counted connections, so an empty table could not be read.
	return n, read > 0
}

// TemplatesOf counts the persistence templates that lead some clients to a real server. In a large table it may miss some.
func TemplatesOf(table iter.Seq[Entry], d spec.Desired, server spec.ServerKey, clients map[netip.Addr]bool) (n uint64) {
	services, read := indexServices(d), 0
	for e := range table {
		if read++; read > maxFlowScan {
			break
		}

		leadsThere := e.IsTemplate() && e.Server.Addr() == server.Address.Addr()
		if leadsThere && clients[e.Client.Addr()] && services.of(e) == server.VirtualServer {
			n++
		}
	}
	return n
}
