package recommended

import (
	"net/netip"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// census is all that a rule may know about the virtual servers other than its own. It counts them, so that one can be added or
// removed without a look at the rest.
type census struct {
	// addresses has those of all virtual servers, and sshUsers those on which one may use the SSH port.
	addresses, sshUsers tally[netip.Addr]
	// marked has the families with a firewall mark, which may match any port of any VIP.
	marked tally[spec.Family]
	// followed has the VRRP instances that follow names.
	followed tally[string]
	// gatewayUsers has the nat servers that route their responses through a VIP.
	gatewayUsers tally[netip.Addr]
	udp          hashes
}

// count adds a virtual server to the census with a step of 1, or removes it with -1. It notes in news what has appeared or disappeared.
func (c *census) count(d spec.Desired, name string, step int, news *census) {
	v, exists := d.VirtualServers[name]
	if !exists {
		return
	}

	c.addresses.add(v.Address, step, &news.addresses)
	c.followed.add(v.Follow, step, &news.followed)
	if v.FirewallMark != 0 {
		c.marked.add(v.AddressFamily(), step, &news.marked)
	} else if MayUseSSHPort(&v) {
		c.sshUsers.add(v.Address, step, &news.sshUsers)
	}

	if v.Protocol == spec.UDP {
		c.udp.add(hashOf(&v), step, &news.udp)
	}
	if v.SourceNAT == nil {
		for _, server := range NATServers(d, name) {
			c.gatewayUsers.add(server, step, &news.gatewayUsers)
		}
	}
}

// concernsInstances reports whether some news may change the derived values of any VRRP instance.
func (c *census) concernsInstances() bool {
	return len(c.addresses)+len(c.sshUsers)+len(c.marked)+len(c.followed)+len(c.gatewayUsers) > 0
}

// concerns reports whether some news may change the derived values of a VRRP instance, or of its sync group.
func (c *census) concerns(name string, v *spec.VRRPInstance) bool {
	for _, addresses := range v.AddressesOn() {
		for _, vip := range addresses {
			if c.addresses.has(vip.Addr()) || c.sshUsers.has(vip.Addr()) || c.hasGatewayUserIn(vip) {
				return true
			}
		}
	}
	return len(c.marked) > 0 || c.followed.has(name)
}

func (c *census) hasGatewayUserIn(network netip.Prefix) bool {
	for server := range c.gatewayUsers {
		if network.Contains(server) {
			return true
		}
	}
	return false
}

// tally is a set that counts how often it has each key. The zero value is empty.
type tally[K comparable] map[K]int

func (t tally[K]) has(key K) bool { return t[key] > 0 }

// add changes the count of a key. If the key appears or disappears, it is added to news, which may be nil.
func (t *tally[K]) add(key K, step int, news *tally[K]) {
	if *t == nil {
		*t = tally[K]{}
	}

	had := t.has(key)
	(*t)[key] += step
	if !t.has(key) {
		delete(*t, key)
	}

	if news != nil && had != t.has(key) {
		news.add(key, 1, nil)
	}
}
