package stranger

import (
	"context"
	"maps"
	"net"
	"net/netip"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/neighbor"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// excuseLasts is how long a host that is no stranger causes no more rounds.
const excuseLasts = 10 * time.Minute

// Network is the part of neighbor.Kernel that a Watcher uses.
type Network interface {
	Observe(func(neighbor.Reply))
	Probe(ctx context.Context, iface string, address netip.Addr) error
	Survey(ctx context.Context, iface string, addresses []netip.Addr, wait time.Duration) ([]neighbor.Reply, error)
	Identity(iface string) (own []netip.Prefix, macs []net.HardwareAddr, _ error)
	Routers(iface string) ([]netip.Addr, error)
}

// vip is one address of an instance.
type vip struct {
	attachment
	address           netip.Addr
	instance, pointer string
	// shared means that the address is moving between instances, so that two directors may hold it.
	shared bool
}

// attachment is one address family of an interface.
type attachment struct {
	iface  string
	family spec.Family
}

func (v vip) isHeld(states map[string]spec.InstanceState) bool {
	return states[v.instance] == spec.InstanceActive && !v.shared
}

// vipsOf omits link-local IPv6 addresses, which unrelated virtual routers often have in common.
func vipsOf(name string, v spec.VRRPInstance) (all []vip) {
	for iface, prefixes := range v.AddressesOn() {
		for _, p := range prefixes {
			if a := p.Addr(); a.Is4() || !a.IsLinkLocalUnicast() {
				on := attachment{iface, spec.FamilyOf(a)}
				all = append(all, vip{attachment: on, address: a, instance: name, pointer: serving.PointerTo(v, a)})
			}
		}
	}
	return all
}

// excuse allows a host to reply for a VIP.
type excuse struct {
	address netip.Addr
	mac     string
	// peerID is the virtual router ID of a peer, which is excused only before this director has the VIP. It is otherwise 0.
	peerID int
}

func (w *Watcher) grant(e excuse) {
	w.mu.Lock()
	defer w.mu.Unlock()

	now := time.Now()
	maps.DeleteFunc(w.excuses, func(_ excuse, expires time.Time) bool { return now.After(expires) })
	w.excuses[e] = now.Add(excuseLasts)
}

func (w *Watcher) isGranted(e excuse) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return time.Now().Before(w.excuses[e])
}

// find returns the MAC address of another host for each VIP that has one. A probe that fails finds none.
func (w *Watcher) find(ctx context.Context, vips []vip, wait time.Duration) map[netip.Addr]string {
	networks := map[attachment][]netip.Addr{}
	for _, v := range vips {
		networks[v.attachment] = append(networks[v.attachment], v.address)
	}

	found := map[netip.Addr]string{}
	for on, addresses := range networks {
		replies, err := w.Network.Survey(ctx, on.iface, addresses, wait)
		if err != nil || len(replies) == 0 {
			continue
		}
		c, err := w.probeControls(ctx, on, addresses, wait)
		if err != nil {
			continue
		}

		for _, reply := range replies {
			e := excuse{address: reply.Address, mac: reply.MAC.String()}
			if c.explains(reply) {
				w.grant(e)
			}
			if !w.isGranted(e) {
				// Among several strangers, the same one is reported each time.
				found[e.address] = max(found[e.address], e.mac)
			}
		}
	}
	return found
}

// controls show which hosts reply for addresses that they do not have. The sets contain MAC addresses.
type controls struct {
	subnets []netip.Prefix
	// local has this host's interfaces, and the hosts that reply for its own address.
	local map[string]bool
	// routers reply for a gateway, and nearby for an arbitrary address next to this host's own.
	routers, nearby map[string]bool
}

// explains reports whether a reply comes from this host or from a proxy.
func (c controls) explains(reply neighbor.Reply) bool {
	mac := reply.MAC.String()
	if c.local[mac] {
		return true
	}
	if !c.routers[mac] {
		return false
	}

	// A router may be the proxy for other subnets. In a cloud or a private VLAN, it is the proxy for its own subnet too.
	onLink := slices.ContainsFunc(c.subnets, func(p netip.Prefix) bool { return p.Contains(reply.Address) })
	return !onLink || c.nearby[mac]
}

func (w *Watcher) probeControls(ctx context.Context, on attachment, vips []netip.Addr, wait time.Duration) (controls, error) {
	subnets, macs, err := w.Network.Identity(on.iface)
	if err != nil {
		return controls{}, err
	}
	routers, err := w.Network.Routers(on.iface)
	if err != nil {
		return controls{}, err
	}

	c := controls{subnets: subnets, local: map[string]bool{}, routers: map[string]bool{}, nearby: map[string]bool{}}
	for _, mac := range macs {
		c.local[mac.String()] = true
	}

	// Each control address collects the hosts that reply for it in one of the sets.
	sets := map[netip.Addr]map[string]bool{}
	isUsable := func(a netip.Addr) bool { return spec.FamilyOf(a) == on.family && !slices.Contains(vips, a) }
	if i := slices.IndexFunc(subnets, func(p netip.Prefix) bool { return isUsable(p.Addr()) && p.Addr().IsGlobalUnicast() }); i >= 0 {
		own := subnets[i].Addr()
		sets[own], sets[own.Prev()], sets[own.Next()] = c.local, c.nearby, c.nearby
	}
	for _, router := range routers {
		sets[router.WithZone("")] = c.routers
	}
	maps.DeleteFunc(sets, func(a netip.Addr, _ map[string]bool) bool { return !isUsable(a) })

	replies, err := w.Network.Survey(ctx, on.iface, slices.Collect(maps.Keys(sets)), wait)
	for _, r := range replies {
		sets[r.Address][r.MAC.String()] = true
	}
	return c, err
}
