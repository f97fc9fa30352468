package edit

import (
	"cmp"
	"net/netip"
	"slices"
	"strconv"
	"strings"
)

// valid reports whether a combination of right edits is right too: the documentation allows it, and the test network can
// serve it.
func (c Config) valid() bool {
	return c.validPool() && c.validInstance() && c.validPeers() && c.validSync() && c.validDiscovery() &&
		!slices.ContainsFunc(c.resources("real_server"), func(server string) bool {
			return !c.validForwarding(server) || !c.validCheck(server)
		})
}

func implies(condition, consequence bool) bool { return !condition || consequence }

func number(text string) int {
	n, _ := strconv.Atoi(text) // unset is 0
	return n
}

func (c Config) validPool() bool {
	weight, hosts := 0, map[netip.Addr]bool{}
	for _, server := range c.webServers() {
		if hosts[server.Address.Addr()] || server.Backup && c.has(service+".sorry_server") {
			return false
		}
		hosts[server.Address.Addr()] = true
		if !server.Backup {
			weight += number(server.Weight)
		}
	}
	quorumMatters := c.has(service+".sorry_server") || c.has(anycast) || c.has(instance+".track_virtual_servers") || c.hasBackup()
	return implies(c.has(service), weight > 0) && implies(quorumMatters, !c.belowQuorum()) &&
		implies(c.has("virtual_server.extra"), c.has(service+".port"))
}

// belowQuorum reports whether the web service lacks its quorum even if all servers are healthy.
func (c Config) belowQuorum() bool {
	missing := number(c.get(service+".quorum.weight")) + number(c.get(service+".quorum.hysteresis"))
	for _, server := range c.webServers() {
		if !server.Backup {
			missing -= number(server.Weight)
		}
	}
	return missing > 0
}

// Alarming reports whether directors rightly report a problem although the client is served.
func (c Config) Alarming() bool {
	return c.belowQuorum() || c.has(udpPlacement) && (c.has(anycast) || !c.prefersD1())
}

// udpPlacement is set while only d1 has the UDP service.
const udpPlacement = "virtual_server.udp.directors"

func (c Config) hasBackup() bool {
	return slices.ContainsFunc(c.webServers(), func(s Server) bool { return s.Backup })
}

// usesIPVS reports whether the configuration has a resource of IPVS, or refers to one.
func (c Config) usesIPVS() bool {
	return c.has("virtual_server") || c.has("real_server") || c.has(settings) || c.has(instance+".track_virtual_servers")
}

func (c Config) usesNAT() bool {
	return slices.ContainsFunc(c.webServers(), func(s Server) bool { return s.Method == "nat" })
}

func (c Config) validForwarding(server string) bool {
	method, scheduler := c.inherited(server, "forwarding_method"), c.get(service+".scheduler")
	quiesces := c.get(server+".on_failure") == "quiesce" || c.get(service+".on_failure") == "quiesce"
	// Otherwise clients are still sent to a server with weight 0.
	honorsZero := (scheduler != "sh" && scheduler != "mh" || c.has(service+".scheduler_flags")) && !c.has(service+".persistence")
	severalPorts := c.has(service + ".additional_ports")
	return implies(method != "nat" && !severalPorts, c.get(server+".port") == cmp.Or(c.get(service+".port"), "0")) &&
		implies(severalPorts, c.get(server+".port") == "0") && implies(c.has(service+".source_nat"), method == "nat") &&
		implies(method == "nat", c.get(settings+".sysctls.ip_forward") == "true" && c.advertInterface() == "eth0" && !c.has(service+".follow")) &&
		implies(c.has(service+".firewall_mark"), method != "nat" && !c.has(service+".sorry_server")) &&
		implies(c.get(server+".backup") == "true", c.inherited(server, "on_failure") != "remove") && // which applies on standby
		implies(quiesces || c.get(server+".weight") == "0", honorsZero)
}

func (c Config) validCheck(server string) bool {
	for _, check := range []string{service + ".health_check", server + ".health_check"} {
		path := c.get(check + ".http.path")
		if !implies(path == "/blue" || path == "/green", path == c.colorPath(server)) ||
			c.has(check+".script") && c.has(script+".process") ||
			c.has(service+".fail_open.enabled") && c.has(service+".fail_open.below_percent") ||
			c.has(service+".fail_open") && slices.ContainsFunc(c.children(check), func(probe string) bool { return c.has(check + "." + probe + ".role") }) ||
			(c.has(service+".firewall_mark") || c.has(service+".additional_ports")) && (c.has(check+".only_when_active") || c.has(check+".http") && !c.has(check+".http.port")) {
			return false
		}
	}
	direct := func(resource string) bool {
		return c.inherited(resource, "forwarding_method") != "nat" && !c.has(service+".firewall_mark")
	}
	return !c.hasSecretInGroup() && implies(c.has(service+".health_check.require_vip"), direct(service)) &&
		implies(c.has(server+".health_check.require_vip"), direct(server))
}

func (c Config) hasSecretInGroup() bool {
	for path := range c.values {
		if within(path, "real_server") && strings.HasSuffix(path, "_wo") {
			return c.grouped()
		}
	}
	return false
}

func (c Config) advertInterface() string {
	return cmp.Or(c.get(instance+".members.d1.interface"), c.get(instance+".members.d2.interface"), c.get(instance+".interface"))
}

func (c Config) validInstance() bool {
	has := func(attribute string) bool { return c.has(instance + "." + attribute) }
	everywhere := len(c.Carriers()) == len(c.layout.Topology.Directors())
	return implies(has("version"), !has("checksum_compatibility")) &&
		implies(c.has(instance) && c.layout.Topology != Single, has("members")) &&
		implies(has("preempt"), !has("preempt_delay")) &&
		implies(has("unicast"), everywhere && c.advertInterface() == "eth0" && !has("virtual_mac")) &&
		implies(has("virtual_mac"), !has("address_options") && !has("excluded_addresses.1.label")) &&
		implies(c.advertInterface() == "eth1", !has("virtual_addresses.1") && !has("virtual_addresses.2") && !has("excluded_addresses.0")) &&
		implies(c.has(service+".follow"), everywhere && !has("track_virtual_servers")) &&
		implies(c.has(settings+".connection_sync.follow"), everywhere && !c.has("vrrp_instance.api"))
}

func (c Config) validPeers() bool {
	return implies(c.has("bgp_peer.r1.for_each"), !c.has("bgp_peer.r1.router_ids") && !c.has("bgp_peer.r1.source_addresses"))
}

// validSync reports whether all directors sync their connections on one network.
func (c Config) validSync() bool {
	networks := map[string]bool{}
	for _, director := range c.directorsOf(settings) {
		networks[cmp.Or(c.get(settings+".connection_sync.interfaces."+director), c.get(settings+".connection_sync.interface"))] = true
	}
	return len(networks) == 1
}
