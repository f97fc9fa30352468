package overview

import (
	"fmt"
	"maps"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// fullServices returns an outage for each service of this director that refuses clients because of upper_threshold. It is no part
// of the agent's verdict, so it moves no VIP: the same clients would fill the servers through any director.
func (d inspected) fullServices() (all Problems) {
	for _, name := range slices.Sorted(maps.Keys(d.VirtualServers)) {
		message := refusalByLimit(d.VirtualServers[name].RealServers)
		if message == "" || !d.hasClientsOf(name) {
			continue
		}

		p := d.problem(spec.WarningConnectionLimit, spec.KindVirtualServer.Named(name), message,
			fmt.Sprintf("virtual server %s refuses new clients: %s", name, message))
		p.tier = tierOutage
		p.Step = spec.Inspect(p.Code.Step().Advice, spec.ShellCommand("lvs-agent", "connections", "--virtual-server", name))
		all = append(all, p)
	}
	return all
}

// refusalByLimit says why full servers leave some clients without a server, or returns "".
func refusalByLimit(servers map[string]spec.RealServerStatus) string {
	var full, refusing []string
	hasRoom := false
	for address, s := range servers {
		switch {
		case s.Weight == 0:
		case !s.Limit.Reached:
			hasRoom = true
		case s.Limit.Refuses:
			refusing = append(refusing, address)
			fallthrough
		default:
			full = append(full, address)
		}
	}

	switch {
	case len(full) > 0 && !hasRoom:
		address := slices.Min(full)
		return fmt.Sprintf("every real server in service is at its connection limit, such as %s at %s", address, limitText(servers[address]))
	case len(refusing) > 0:
		address := slices.Min(refusing)
		return fmt.Sprintf("the scheduler has no fallback for the clients of %s, which is at %s", address, limitText(servers[address]))
	}
	return ""
}

// hasClientsOf is false on a backup director, whose servers may be full of synced connections.
func (d inspected) hasClientsOf(service string) bool {
	_, p := locateService(d.cluster, service, placesByAddress(locateVIPs(d.cluster)))
	return slices.Contains(p.holders, d.name)
}

// limitText gives both counts, because a server can be at its limit without any open connection. IPVS counts a UDP flow as inactive.
func limitText(s spec.RealServerStatus) string {
	return fmt.Sprintf("upper_threshold %d: %d open + %d closed or inactive, resumes below %d",
		s.Limit.Upper, s.ActiveConnections, s.InactiveConnections, s.Limit.Lower)
}
