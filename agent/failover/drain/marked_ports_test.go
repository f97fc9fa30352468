package drain

import (
	"iter"
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/conntable"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/detour"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func (c *cluster) connectionTable() (table iter.Seq[conntable.Entry]) {
	c.with(func() { table = slices.Values(c.balanced) })
	return table
}

func TestADrainLeavesThePortsOfAFirewallMarkAlone(t *testing.T) {
	run(t, time.Minute, func(c *cluster) {
		client := netip.MustParseAddrPort("198.51.100.1:2000")
		c.with(func() {
			c.running.VirtualServers = map[string]spec.VirtualServer{"web": {FirewallMark: 5, Family: spec.IPv4}}
			c.running.RealServers = spec.Servers[spec.RealServer]{"web": {netip.AddrPortFrom(c.a.config.Addresses()[0], 0): {}}}
			c.balanced = []conntable.Entry{
				{Protocol: "TCP", Client: client, Virtual: netip.AddrPortFrom(vip.Addr(), 443)},
				{Protocol: "UDP", Client: client, Virtual: netip.AddrPortFrom(vip.Addr(), 53)},
				{Protocol: "TCP", Client: client, Virtual: netip.AddrPortFrom(vip.Addr().Next(), 80)},
			}
		})
		c.move(c.b)
		c.with(func() { c.balanced = nil })
		sleep(2 * time.Minute)

		want := []detour.Ports{{Address: vip.Addr(), First: 443, Last: 443}}
		if !slices.Equal(c.a.uncounted, want) || !slices.Equal(c.a.spared, want) {
			c.Errorf("the count omits %v and the reset %v, want %v", c.a.uncounted, c.a.spared, want)
		}
	})
}
