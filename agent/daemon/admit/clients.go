package admit

import (
	"fmt"
	"iter"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/conntable"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// cutOffSample is how many entries of the connection table are searched for clients that a change would cut off.
const cutOffSample = 10_000

// cutOffWarnings reports the recent clients of a virtual server that its new form does not allow.
func cutOffWarnings(running spec.Desired, v spec.VirtualServer, table iter.Seq[conntable.Entry]) spec.Warnings {
	name := runningName(running, v)
	before := running.VirtualServers[name].Clients
	if name == "" || v.Clients == nil || !removesNetwork(before, v.Clients) {
		return nil
	}

	clients := recentClients(running, name, v, table)
	maps.DeleteFunc(clients, func(client netip.Addr, _ bool) bool { return v.Clients.Allows(client) || !before.Allows(client) })
	if len(clients) == 0 {
		return nil
	}

	sorted := spec.Strings(slices.SortedFunc(maps.Keys(clients), netip.Addr.Compare))
	return spec.Warnings{{
		Code:    spec.WarningClientsCutOff,
		Pointer: "/clients/allow",
		Message: fmt.Sprintf("the change cuts off clients with open or recent connections (%s)", spec.FirstN(sorted, 5)),
		Fix:     "add their networks if they still need the service",
	}}
}

// recentClients returns the clients of a running virtual server in a sample of the connection table. v is its new form.
func recentClients(running spec.Desired, name string, v spec.VirtualServer, table iter.Seq[conntable.Entry]) map[netip.Addr]bool {
	services := running.IndexServices()
	clients := map[netip.Addr]bool{}
	read := 0
	for e := range table {
		read++
		if read > cutOffSample {
			break
		}

		// The table does not show firewall marks, so the connections of such a service are recognized by their real server.
		service, found := services.Find(spec.Protocol(strings.ToLower(e.Protocol)), e.Virtual)
		mayBeMarked := !found && v.FirewallMark != 0 && spec.FamilyOf(e.Virtual.Addr()) == v.Family
		if mayBeMarked && hasServer(running.RealServers[name], e.Server) {
			service = name
		}

		mayBeWitness := e.State == "CLOSE" || e.State == "SYN_RECV"
		if service == name && !e.IsTemplate() && !mayBeWitness {
			clients[e.Client.Addr()] = true
		}
	}
	return clients
}

// runningName returns the virtual server that has the same address and port, or firewall mark, or "".
func runningName(running spec.Desired, v spec.VirtualServer) string {
	for name, is := range running.VirtualServers {
		sameEndpoint := v.FirewallMark == 0 && is.Address == v.Address && is.Port == v.Port && is.Protocol == v.Protocol
		if sameEndpoint || is.Identity() == v.Identity() {
			return name
		}
	}
	return ""
}

func removesNetwork(before, after *spec.Clients) bool {
	kept := make(map[netip.Prefix]bool, len(after.Allow))
	for _, network := range after.Allow {
		kept[network] = true
	}
	return before == nil || slices.ContainsFunc(before.Allow, func(network netip.Prefix) bool { return !kept[network] })
}

func hasServer(servers map[netip.AddrPort]spec.RealServer, at netip.AddrPort) bool {
	_, exact := servers[at]
	_, anyPort := servers[netip.AddrPortFrom(at.Addr(), 0)]
	return exact || anyPort
}
