package trial

import (
	"maps"
	"net/netip"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// change compares two forms of one virtual server. A real server that a form lacks counts as one with weight 0.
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
	moves := was.Endpoint() != is.Endpoint() || was.Follow != is.Follow
	losesForwarding := was.Recommended && !is.Recommended && usesNAT(c.to, c.name, spec.IPv4)
	if moves || losesForwarding || was.Quorum != is.Quorum || !sameCheck(was.HealthCheck, is.HealthCheck) {
		return true
	}

	for address, old := range c.from.RealServers[c.name] {
		server := c.to.RealServers[c.name][address]

		// A lower weight is harmless as long as the server reaches the quorum by itself.
		lighter := server.Weight < min(old.Weight, is.Quorum.Weight+is.Quorum.Hysteresis)
		before, after := old.Only(spec.NeedsTrial), server.Only(spec.NeedsTrial)
		differs := before != after && !spec.Equal(before, after)
		if lighter || differs || pathOf(was, old) != pathOf(is, server) {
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
	return path{
		vip:    service.Address,
		method: server.Method(service),
		tunnel: server.TunnelOptions(service),
		source: service.SourceAddress(),
	}
}

// takesOut reports whether the change removes a matching server, or takes all of its primary weight.
func (c change) takesOut(matches func(spec.RealServer) bool) bool {
	for address, old := range c.from.RealServers[c.name] {
		server := c.to.RealServers[c.name][address]
		becomesBackupServer := server.Backup && !old.Backup
		losesTraffic := server.Weight == 0 || becomesBackupServer
		if old.Weight > 0 && losesTraffic && matches(old) {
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

// serverScope specifies whether backup servers count.
type serverScope int

const (
	onlyPrimaryServers serverScope = iota
	withBackupServers
)

// eligibleAt returns the change with only the servers that count toward a level.
func (c change) eligibleAt(keep level) change {
	scope := withBackupServers
	if keep == quorate {
		scope = onlyPrimaryServers
	}

	return change{name: c.name, from: eligible(c.from, c.name, scope), to: eligible(c.to, c.name, scope)}
}

// eligible returns one virtual server with only the servers that may take connections.
func eligible(d spec.Desired, name string, scope serverScope) spec.Desired {
	d = d.Of(name)
	servers := maps.Clone(d.RealServers[name])
	maps.DeleteFunc(servers, func(address netip.AddrPort, server spec.RealServer) bool {
		_, drained := d.Drains[name][address]
		outOfScope := server.Backup && scope == onlyPrimaryServers
		return drained || server.Weight == 0 || outOfScope
	})

	d.RealServers[name] = servers
	return d
}
