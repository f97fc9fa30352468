package apply

import (
	"maps"
	"net/netip"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// drainChecks has the health checks that draining servers had when they were deleted. The service's current check may be
// intended for other servers. A restart forgets them, and such a drain then runs to its end.
type drainChecks spec.Servers[*spec.HealthCheck]

// update follows a change of the running state.
func (c drainChecks) update(before, after spec.Desired) {
	previous := maps.Clone(c)
	clear(c)

	for name := range after.Drains {
		was, is := before.VirtualServers[name], after.VirtualServers[name]
		if is.Persistence == nil && is.Protocol != spec.UDP {
			continue
		}

		checks := map[netip.AddrPort]*spec.HealthCheck{}
		for _, key := range after.Removing(name) {
			check := previous[name][key.Address]
			if server, ran := before.RealServers.Get(key); ran {
				check = was.Resolve(server).HealthCheck
			}
			if check != nil && is.KeepsClientsOn(*after.Drains[name][key.Address].Server) {
				checks[key.Address] = check
			}
		}
		if len(checks) > 0 {
			c[name] = checks
		}
	}
}

// addTo returns the state for the checker, in which those servers still exist.
func (c drainChecks) addTo(d spec.Desired) spec.Desired {
	if len(c) == 0 {
		return d
	}

	all := spec.Servers[spec.RealServer]{}
	maps.Copy(all, d.RealServers)
	for name, checks := range c {
		all[name] = maps.Clone(all[name])
		for address, check := range checks {
			server := *d.Drains[name][address].Server
			server.HealthCheck = check
			if check.Script == nil || hasScript(d, check.Script.Name) {
				all.Put(spec.ServerKey{VirtualServer: name, Address: address}, server)
			}
		}
	}

	d.RealServers = all
	return d
}

func hasScript(d spec.Desired, name string) bool {
	_, exists := d.CheckScripts[name]
	return exists
}
