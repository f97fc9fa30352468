package drain

import (
	"net/netip"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/detour"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// maxSampleTime bounds a read of the IPVS connection table, which a move waits for. The table is in the order of a hash, so
// its beginning is a fair sample.
const maxSampleTime = 50 * time.Millisecond

// sample has the TCP ports that IPVS was last seen to balance, by address. All routers share it.
type sample struct {
	taken time.Time
	ports map[netip.Addr]map[uint16]bool
}

// learnMarkedPorts adds to the ports of a router's VIPs that have a firewall mark. The operator's rules set the marks, so only
// the connections of IPVS show those ports.
func (c *Coordinator) learnMarkedPorts(r *router) {
	if time.Since(c.sample.taken) >= renewInterval {
		c.sample = c.takeSample(c.servesMark)
	}

	for _, vip := range r.vips {
		for port := range c.sample.ports[vip.Address] {
			if r.marked == nil {
				r.marked = map[netip.AddrPort]bool{}
			}
			r.marked[netip.AddrPortFrom(vip.Address, port)] = true
		}
	}
}

// markedPorts returns the ports with a firewall mark, wherever their real servers are.
func (c *Coordinator) markedPorts() (all []detour.Ports) {
	for address, ports := range c.takeSample(hasMark).ports {
		for port := range ports {
			all = append(all, detour.Ports{Address: address, First: port, Last: port})
		}
	}
	return all
}

func hasMark(running spec.Desired) bool {
	for _, service := range running.VirtualServers {
		if service.FirewallMark != 0 {
			return true
		}
	}
	return false
}

func (c *Coordinator) takeSample(isNeeded func(spec.Desired) bool) sample {
	s := sample{taken: time.Now(), ports: map[netip.Addr]map[uint16]bool{}}
	running := c.config.Running()
	if !isNeeded(running) {
		return s
	}

	services := running.IndexServices()
	for e := range c.config.Balanced() {
		_, isConfigured := services.Find(spec.TCP, e.Virtual)
		if address := e.Virtual.Addr(); e.Protocol == "TCP" && !e.IsTemplate() && !isConfigured {
			if s.ports[address] == nil {
				s.ports[address] = map[uint16]bool{}
			}
			s.ports[address][e.Virtual.Port()] = true
		}

		if time.Since(s.taken) > maxSampleTime {
			break
		}
	}
	return s
}

// servesMark reports whether this director is a real server of a virtual server with a firewall mark.
func (c *Coordinator) servesMark(running spec.Desired) bool {
	servers := map[netip.Addr]bool{}
	for name, service := range running.VirtualServers {
		if service.FirewallMark == 0 {
			continue
		}
		for _, key := range slices.Concat(running.ServersOf(name), running.Removing(name)) {
			servers[key.Address.Addr()] = true
		}
	}
	return len(servers) > 0 && slices.ContainsFunc(c.config.Addresses(), func(own netip.Addr) bool { return servers[own] })
}
