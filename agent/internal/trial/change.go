package trial

import (
	"maps"
	"net/netip"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// change compares two forms of one virtual server.
type change struct {
	name     string
	from, to spec.Desired
}

func (c change) services() (from, to *spec.VirtualServer) {
	return new(c.from.VirtualServers[c.name]), new(c.to.VirtualServers[c.name])
}

// mayHurt reports whether the change can affect the ability to serve.
func (c change) mayHurt() bool {
	was, is := c.services()
	if was.Endpoint() != is.Endpoint() || was.Quorum != is.Quorum || was.Follow != is.Follow || !sameCheck(was.HealthCheck, is.HealthCheck) {
		return true
	}
	for address, old := range c.from.RealServers[c.name] {
		server := c.to.RealServers[c.name][address]
		lighter := server.Weight < min(old.Weight, is.Quorum.Weight+is.Quorum.Hysteresis)
		if lighter || server.Backup != old.Backup || !sameCheck(old.HealthCheck, server.HealthCheck) || pathOf(was, old) != pathOf(is, server) {
			return true
		}
	}
	return false
}

func sameCheck(a, b *spec.HealthCheck) bool { return a == b || spec.Equal(a, b) }

// path is how packets reach a server, which health checks do not test.
type path struct {
	vip    netip.Addr
	method spec.ForwardingMethod
	tunnel spec.TunnelOptions
	source netip.Addr
}

func pathOf(service *spec.VirtualServer, server spec.RealServer) path {
	return path{service.Address, server.Method(service), server.TunnelOptions(service), service.SourceAddress()}
}

// takesOut reports whether the change removes a matching server, or takes all of its primary weight.
func (c change) takesOut(matches func(spec.RealServer) bool) bool {
	for address, old := range c.from.RealServers[c.name] {
		server := c.to.RealServers[c.name][address]
		if old.Weight > 0 && (server.Weight == 0 || server.Backup && !old.Backup) && matches(old) {
			return true
		}
	}
	return false
}

func anyServer(spec.RealServer) bool { return true }

// addsServer reports whether the change gives a server its first weight.
func (c change) addsServer() bool {
	for address, server := range c.to.RealServers[c.name] {
		if server.Weight > 0 && c.from.RealServers[c.name][address].Weight == 0 {
			return true
		}
	}
	return false
}

// addsUnchecked reports whether the change adds a server that gets traffic before its first check.
func (c change) addsUnchecked() bool {
	_, service := c.services()
	for address, server := range c.to.RealServers[c.name] {
		if _, existed := c.from.RealServers[c.name][address]; !existed && service.Resolve(server).InitialState == spec.InitialUp {
			return true
		}
	}
	return false
}

// onlyTakesOut reports whether the change deletes servers or sets their weight to 0, and does nothing else that needs
// a trial.
func (c change) onlyTakesOut() bool {
	if !c.takesOut(anyServer) || c.addsServer() {
		return false
	}
	remaining := maps.Clone(c.from.RealServers[c.name])
	maps.DeleteFunc(remaining, func(address netip.AddrPort, _ spec.RealServer) bool {
		return c.to.RealServers[c.name][address].Weight == 0
	})
	c.from.RealServers = spec.Servers[spec.RealServer]{c.name: remaining}
	return !c.mayHurt()
}

// strandsVIP reports whether the director would have the service but no longer its address.
func (c change) strandsVIP() bool {
	was, is := c.services()
	return is.Address.IsValid() && c.from.SourceOf(was.Address) != nil && c.to.SourceOf(is.Address) == nil
}

// eligible returns one virtual server with only the servers that may take connections.
func eligible(d spec.Desired, name string, backups bool) spec.Desired {
	d = d.Of(name)
	servers := maps.Clone(d.RealServers[name])
	maps.DeleteFunc(servers, func(address netip.AddrPort, server spec.RealServer) bool {
		_, drained := d.Drains[name][address]
		return drained || server.Weight == 0 || server.Backup && !backups
	})
	d.RealServers[name] = servers
	return d
}
