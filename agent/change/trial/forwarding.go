package trial

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// pathSample bounds the servers whose forwarding path is probed.
const pathSample = 16

// tryDirectRouting rejects switching a server to direct routing while it has connections. IPVS caches one route per
// server, and only a direct-routed packet creates one that names the server as the next hop. If a packet of an older
// connection fills the cache, the server receives no new connections from then on, although its checks pass.
func (v *Verifier) tryDirectRouting(ctx context.Context, c change) error {
	// A new endpoint is a new IPVS service, which has no connections.
	if was, is := c.services(); was.Endpoint() != is.Endpoint() {
		return nil
	}

	switching := c.switchingToDirectRouting()
	if len(switching) == 0 {
		return nil
	}

	connections, err := v.Services.Connections(ctx, c.name)
	if err != nil {
		return fmt.Errorf("count the connections of virtual server %q: %w", c.name, err)
	}

	for _, address := range switching {
		if connections[address] > 0 {
			return &spec.Regression{Reason: fmt.Sprintf("real server %s has connections, and IPVS can stop delivering to a server "+
				"that switches to direct routing meanwhile. Switch one server at a time: set its weight to 0, wait until it has "+
				"no active or inactive connections, then set its own forwarding_method and restore the weight", address)}
		}
	}
	return nil
}

// switchingToDirectRouting returns the servers whose forwarding method changes to direct routing, sorted.
func (c change) switchingToDirectRouting() (addresses []netip.AddrPort) {
	was, is := c.services()
	for address, old := range c.from.RealServers[c.name] {
		server, stays := c.to.RealServers[c.name][address]
		if stays && old.Method(was) != spec.DirectRouting && server.Method(is) == spec.DirectRouting {
			addresses = append(addresses, address)
		}
	}

	slices.SortFunc(addresses, netip.AddrPort.Compare)
	return addresses
}

// tryFirewall rejects a change after which the host's firewall would drop all connections.
func (v *Verifier) tryFirewall(c change) error {
	reason := v.Dropped(c.to, c.name)
	if reason == "" || v.Dropped(c.from, c.name) != "" {
		return nil
	}
	return &spec.Regression{RetryFor: SiblingWait, Reason: wouldStop(c.name, reason+". Allow that traffic on each director first")}
}

// tryPath rejects a change after which packets take a new path to some servers or to all, and those drop them.
func (v *Verifier) tryPath(ctx context.Context, c change, passing []netip.AddrPort) error {
	if err := cmp.Or(v.tryNAT(c), v.trySource(c), v.tryFirewall(c)); err != nil {
		return err
	}
	if err := v.tryPathApartFromVIP(ctx, c); err != nil {
		return err
	}

	// One server that responds passes the probe, so a server that keeps its path would hide a failure of the rerouted ones.
	running, rerouted, someUnchanged := c.comparePaths()
	if someUnchanged {
		passing = v.withoutFailing(c.name, rerouted)
		running = passing
	}
	if len(passing) == 0 {
		return nil
	}

	err := v.Unforwardable(ctx, sample(c.to, c.name, passing))
	if err == nil {
		return ctx.Err()
	}

	// Some networks hide the replies from the director, so silence counts only if the running form does better.
	runningIsSilent := v.Unforwardable(ctx, sample(c.from, c.name, running)) != nil
	if runningIsSilent || ctx.Err() != nil {
		return ctx.Err()
	}

	was, is := c.services()
	if was.Address != is.Address {
		return vipIgnoredError{err}
	}

	regression := &spec.Regression{Reason: wouldStop(c.name, err.Error())}
	switch {
	case len(rerouted) == 0:
		// All servers are new, and may configure their VIP or route late in their boot.
		regression.RetryFor = startupWait
		regression.Starting = true
	case usesNAT(c.to, c.name, is.AddressFamily()):
		// The same apply may add the gateway.
		regression.RetryFor = SiblingWait
	}
	return regression
}

// tryPathApartFromVIP rejects a change of the VIP that also reaches running servers in another way, if they drop those packets
// even for the VIP that they serve now. Otherwise a mistake in the forwarding method or the tunnel would pass for a missing VIP.
func (v *Verifier) tryPathApartFromVIP(ctx context.Context, c change) error {
	was, is := c.services()
	movesWithinFamily := was.Address != is.Address && was.Address.BitLen() == is.Address.BitLen()
	if !movesWithinFamily {
		return nil
	}

	atOldVIP := c
	is.Address = was.Address
	atOldVIP.to.VirtualServers = map[string]spec.VirtualServer{c.name: *is}

	_, rerouted, _ := atOldVIP.comparePaths()
	rerouted = v.withoutFailing(c.name, rerouted)
	if len(rerouted) == 0 {
		return nil
	}

	planned, previous := sample(c.to, c.name, rerouted), sample(atOldVIP.to, c.name, rerouted)
	translates := usesNAT(planned, c.name, is.AddressFamily())

	// Silence proves nothing if the servers have never had the old VIP, or have it and may get it as the source address.
	lackOldVIP := !translates && usesNAT(sample(c.from, c.name, rerouted), c.name, is.AddressFamily())
	if lackOldVIP || is.SourceNAT != nil {
		return nil
	}

	// The responses of nat servers have to return through the director with the new VIP, and this one would not see them.
	if translates && v.leavesThisDirector(c) {
		return nil
	}

	// With nat, a probe for the new VIP passes unsent until the director holds that VIP.
	err := v.UnforwardableForClients(ctx, previous)
	if err != nil && !translates {
		// A server may accept the new path only for the new VIP, which is also the one that the advice has to name.
		err = v.Unforwardable(ctx, planned)
	}
	if err == nil {
		return ctx.Err()
	}

	// As in tryPath, silence counts only if the running form does better.
	runningIsSilent := v.Unforwardable(ctx, sample(c.from, c.name, rerouted)) != nil
	if runningIsSilent || ctx.Err() != nil {
		return ctx.Err()
	}

	regression := &spec.Regression{Reason: wouldStop(c.name, err.Error())}
	if translates {
		// The same apply may add the gateway.
		regression.RetryFor = SiblingWait
	}
	return regression
}

// leavesThisDirector reports whether a service moves from a VIP that the director has to one for which it is only a backup.
func (v *Verifier) leavesThisDirector(c change) bool {
	was, is := c.services()
	isBackupForNewVIP := c.from.SourceOf(is.Address) != nil && !v.IsLocal(is.Address)
	return v.IsLocal(was.Address) && isBackupForNewVIP
}

// comparePaths returns the running servers, those among them that get a new path, and whether any keeps its path.
func (c change) comparePaths() (running, rerouted []netip.AddrPort, someUnchanged bool) {
	was, is := c.services()
	for address, old := range c.from.RealServers[c.name] {
		running = append(running, address)

		server, stays := c.to.RealServers[c.name][address]
		if !stays {
			continue
		}
		if pathOf(was, old) == pathOf(is, server) {
			someUnchanged = true
		} else {
			rerouted = append(rerouted, address)
		}
	}
	return running, rerouted, someUnchanged
}

// withoutFailing removes the servers that fail their checks. One that cannot be probed would excuse the others.
func (v *Verifier) withoutFailing(service string, servers []netip.AddrPort) []netip.AddrPort {
	status, _ := v.Services.ServiceStatus(service)
	return slices.DeleteFunc(servers, func(address netip.AddrPort) bool {
		server, known := status.RealServers[address.String()]
		return known && !server.Healthy
	})
}

// vipIgnoredError means that the real servers do not accept a new VIP yet. That is no mistake: another provider may
// configure them later in the same apply.
type vipIgnoredError struct{ error }

// sample returns a virtual server with the first few of these servers.
func sample(d spec.Desired, name string, addresses []netip.AddrPort) spec.Desired {
	servers := map[netip.AddrPort]spec.RealServer{}
	for _, address := range addresses[:min(len(addresses), pathSample)] {
		servers[address] = d.RealServers[name][address]
	}
	d.RealServers = spec.Servers[spec.RealServer]{name: servers}
	return d
}
