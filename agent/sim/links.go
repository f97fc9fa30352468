package sim

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"time"

	agenthost "github.com/lvs-director/terraform-provider-lvs/agent/daemon/host"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/link"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/neighbor"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/model"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/model/edit"
)

// links are a host's interfaces. Clients are on eth0, eth1 connects only the directors, and down0 is down.
type links struct {
	*link.Memory
	host *host
	own  map[string][]netip.Prefix

	mu sync.Mutex
	// virtual has the interfaces of virtual_mac, by name.
	virtual                      map[string]spec.VirtualLink
	anycast, dropped, withoutSSH []netip.Addr
	// admitted is the last argument of AdmitServices.
	admitted spec.Desired
}

func (h *host) Links(ledger link.Ledger) (agenthost.Links, error) {
	memory, err := link.NewMemory(ledger)
	if err != nil {
		return nil, err
	}
	n := h.director.number
	h.links = &links{Memory: memory, host: h, virtual: map[string]spec.VirtualLink{}, own: map[string][]netip.Prefix{
		"eth0":  {netip.PrefixFrom(h.address(), 24), netip.PrefixFrom(model.HostAddress(100+n), 24)},
		"eth1":  {netip.PrefixFrom(netip.AddrFrom4([4]byte{198, 51, 100, n}), 24)},
		"down0": {netip.PrefixFrom(netip.AddrFrom4([4]byte{198, 19, 0, n}), 24)},
	}}
	for name, addresses := range h.links.own {
		memory.SetOwnAddress(name, addresses[0])
		memory.SetHardwareAddress(name, h.links.mac(name).String())
	}
	return h.links, nil
}

func (h *host) Interfaces() (map[string]spec.NetworkInterface, error) {
	all, addresses := map[string]spec.NetworkInterface{}, h.links.InService()
	for name, own := range h.links.own {
		addresses[name] = slices.Concat(own, addresses[name])
	}
	for name := range addresses {
		up := name != "down0"
		all[name] = spec.NetworkInterface{Up: up, Running: up && !h.director.has(edit.Unplug), Addresses: addresses[name]}
	}
	return all, nil
}

func (h *host) IsLocal(a netip.Addr) bool { return h.hasAddress(a) || h.keeps(a) }

// hasAddress is IsLocal without the VIPs of a drain.
func (h *host) hasAddress(a netip.Addr) bool {
	h.links.mu.Lock()
	defer h.links.mu.Unlock()
	return slices.Contains(h.links.anycast, a) || h.links.holds(a) || includes(h.links.own["eth0"], a)
}

func includes(prefixes []netip.Prefix, a netip.Addr) bool {
	return slices.ContainsFunc(prefixes, func(p netip.Prefix) bool { return p.Addr() == a })
}

func (l *links) holds(vip netip.Addr) bool {
	for _, prefixes := range l.InService() {
		if includes(prefixes, vip) {
			return true
		}
	}
	return false
}

func (l *links) drops(protocol spec.Protocol, to netip.AddrPort) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !slices.Contains(l.dropped, to.Addr()) {
		return to.Port() == spec.SSHPort && slices.Contains(l.withoutSSH, to.Addr())
	}

	_, isBalanced := l.admitted.IndexServices().Find(protocol, to)
	return !isBalanced
}

// Carrier replaces link.Memory's failures, with which an interface would also reject addresses.
func (l *links) Carrier(iface string) (int, error) {
	index, err := l.Memory.Carrier(iface)
	if iface == "down0" || iface == "eth1" && l.host.director.losesEth1.Load() || l.host.director.has(edit.Unplug) {
		err = fmt.Errorf("%s has no carrier", iface)
	}
	return index, err
}

func (l *links) Source(iface string, family spec.Family) (int, netip.Addr, error) {
	if _, err := l.Carrier(iface); err != nil {
		return 0, netip.Addr{}, err
	}
	return l.SourceWhileDown(iface, family)
}

// carrierChanged notifies the watcher of the interfaces.
func (l *links) carrierChanged() { l.SetFailure("eth0", "") }

// Check adds what link.Memory lacks: there, every interface and source address exists.
func (l *links) Check(v spec.VRRPInstance, stored map[string]spec.VRRPInstance) spec.FieldErrors {
	for _, name := range slices.AppendSeq([]string{v.Interface}, maps.Keys(v.TrackInterfaces)) {
		if l.own[name] == nil {
			return spec.FieldErrors{{Pointer: "/interface", Detail: name + " does not exist on this director"}}
		}
	}
	if v.Unicasts() && !includes(l.own[v.Interface], v.UnicastSource) {
		return spec.FieldErrors{{Pointer: "/unicast_source", Detail: "it is no address of " + v.Interface}}
	}
	return l.Memory.Check(v, stored)
}

func (l *links) Remove(iface string, addresses []netip.Prefix) error {
	defer l.host.world.changed()
	return l.Memory.Remove(iface, addresses)
}

func (l *links) EnsureLink(v spec.VirtualLink, addresses []netip.Prefix) (int, error) {
	l.mu.Lock()
	l.virtual[v.Name] = v
	l.mu.Unlock()
	return l.Memory.EnsureLink(v, addresses)
}

func (l *links) SetLocal(addresses []netip.Addr) (added []netip.Addr, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.anycast = slices.Clone(addresses)
	l.host.world.changed()
	return nil, nil
}

func (l *links) DropPacketsTo(addresses, withoutSSH []netip.Addr) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.dropped, l.withoutSSH = slices.Clone(addresses), slices.Clone(withoutSSH)
	return nil
}

func (l *links) AdmitServices(d spec.Desired) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.admitted = d
	return nil
}

func (l *links) Announce(iface string, addresses []netip.Addr) error {
	mac := l.mac(iface)
	iface = l.physical(iface)
	for _, vip := range addresses {
		l.host.broadcastClaim(iface, neighbor.Reply{Address: vip, MAC: mac})
	}

	w, d := l.host.world, l.host.director
	if l.host.adverts.Announce(iface, addresses); iface == lan && d.sendsOn(lan) {
		for _, vip := range addresses {
			if w.arp.learn(vip, d) {
				w.note(fmt.Sprintf("the LAN sends %s to %s", vip, d.name))
				w.changed()
			}
		}
	}
	return nil
}

// claimVirtualMACs is what the switch learns from an advert.
func (l *links) claimVirtualMACs() {
	l.mu.Lock()
	defer l.mu.Unlock()
	for name := range l.virtual {
		for _, p := range l.InService()[name] {
			l.host.world.arp.learn(p.Addr(), l.host.director)
		}
	}
}

// arpCache is where the client and the real servers send the packets for a VIP.
type arpCache struct {
	mu      sync.Mutex
	entries map[netip.Addr]arpEntry
}

type arpEntry struct {
	*director
	confirmed time.Time
}

func (c *arpCache) learn(vip netip.Addr, d *director) (changed bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.entries == nil {
		c.entries = map[netip.Addr]arpEntry{}
	}
	changed, c.entries[vip] = c.entries[vip].director != d, arpEntry{d, time.Now()}
	return changed
}

// peek returns the director that a witness's own cache leads to: one that has the VIP, and preferably the clients'.
func (c *arpCache) peek(vip netip.Addr, directors []*director) *director {
	c.mu.Lock()
	cached := c.entries[vip].director
	c.mu.Unlock()
	for _, d := range append([]*director{cached}, directors...) {
		if h := d.reachOnLAN(); h != nil && h.links.holds(vip) {
			return d
		}
	}
	return nil
}

// resolve returns the cached director. After the timeout it queries that one, and then all. It may return nil.
func (c *arpCache) resolve(vip netip.Addr, directors []*director) *director {
	c.mu.Lock()
	cached := c.entries[vip]
	c.mu.Unlock()
	if time.Since(cached.confirmed) < model.ARPTimeout {
		return cached.director
	}
	for _, d := range append([]*director{cached.director}, directors...) {
		if h := d.reachOnLAN(); h != nil && h.links.holds(vip) {
			c.learn(vip, d)
			return d
		}
	}
	return nil
}
