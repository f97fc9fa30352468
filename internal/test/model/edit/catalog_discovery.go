package edit

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// With discovery, a configuration still has its real servers, and HCL turns them into a name that resolves to them. So every
// edit of the servers is also an edit of the rule.
const discovery = group + ".discovery"

// PoolFiles are the discovery files that the directors have.
var PoolFiles = []string{"/run/scripts/p80-21-22", "/run/scripts/p80-23-24", "/run/scripts/p80-31-32", "/run/scripts/p80-33-34"}

func discoveryEdits(all scope) {
	s := all.in(discovery, family("discovery"))
	s.add(Right, "into-discovery", does(Config.discover))
	s.add(Right, "out-of-discovery", prepared(Config.discover), with("/"+discovery+"="))
	s.add(Mistake, "into-discovery,unknown-name", does(Config.discover), with(`dns.name="poll.test"`), when(func(c Config) bool { return !c.discovers() }))

	s = s.and(prepared(Config.discover))
	s.right(`interval="2s"; remove_after="40s"; networks=["192.0.2.0/25"]; dns.type="SRV"; dns.name="other.pool.test";
		dns.resolvers=["192.0.2.25:54", "192.0.2.25"]`)
	s.right(`file="/run/scripts/"`, with(`dns=`))
	s.wrong(`networks=["192.0.3.0/24"]; dns.name="poll.test"; dns.resolvers=["192.0.2.25:54"]`)
	s.add(Right, "discovery-weight", generates(discovery+".weight"), with(`/real_server.*.weight=100`))
	s.add(Right, "discovery-port", generates(discovery+".dns.port"), when(isPlainDR), does(toggle("local.port", "80", "8080")))
}

func (c Config) discovers() bool { return c.has(discovery) }

// discover makes the web service take its servers from DNS.
func (c Config) discover() {
	if !c.has(discovery + ".dns") {
		c.set(group+".virtual_server", "lvs_virtual_server.web.name")
		c.assign(discovery, `file=; networks=["192.0.2.0/24"]; dns.name="pool.test"; dns.resolvers=["192.0.2.25"]`)
	}
}

// poolName returns the name that package backend resolves to the servers.
func (c Config) poolName() string {
	pool := c.webServers()
	name := fmt.Sprintf("p%d", pool[0].Address.Port())
	for _, server := range pool {
		name += fmt.Sprintf("-%d", server.Address.Addr().As4()[3])
	}
	return name
}

// foldIntoDiscovery replaces the real servers with the source that lists them.
func (c Config) foldIntoDiscovery() {
	first := c.resources("real_server")[0]
	if c.has(discovery + ".file") {
		c.set(discovery+".file", strconv.Quote(c.get(discovery+".file")+c.poolName()))
	} else {
		c.set(discovery+".dns.name", strconv.Quote(c.poolName()+"."+c.get(discovery+".dns.name")))
		if port := c.get(first + ".port"); !c.has(discovery+".dns.type") && port != "0" {
			c.set(discovery+".dns.port", port)
		}
	}
	c.assign(discovery, "weight="+c.get(first+".weight")+"; /real_server=")
}

// validDiscovery reports whether a rule can express the servers: they differ only in their addresses, and are not fenced.
func (c Config) validDiscovery() bool {
	if !c.discovers() {
		return true
	}
	pool := c.resources("real_server")
	return len(pool) > 0 && !slices.ContainsFunc(pool, func(server string) bool {
		return !slices.Equal(c.children(server), []string{"address", "port", "virtual_server", "weight"}) || c.get(server+".weight") == "0" ||
			c.get(server+".weight") != c.get(pool[0]+".weight") || c.get(server+".port") != c.get(pool[0]+".port")
	}) && c.has(group+".virtual_server") && c.get(service+".drain_timeout") != "0s" && c.has(discovery+".file") != c.has(discovery+".dns") &&
		implies(c.has(discovery+".file"), slices.Contains(PoolFiles, c.get(discovery+".file")+c.poolName()))
}

// resolves reports whether the web service follows the same DNS records throughout a right edit.
func (t Transition) resolves() bool {
	return t.followsServers() && t.Prepared.has(discovery+".dns") && !t.changes(discovery+".dns") && t.Prepared.poolName() == t.Edited.poolName()
}

var otherPool = strings.NewReplacer("-21", "-23", "-22", "-24", "-23", "-21", "-24", "-22")

// OtherColor returns the name of the pool that the fault DNSMoves resolves a name to.
func OtherColor(pool string) string { return otherPool.Replace(pool) }
