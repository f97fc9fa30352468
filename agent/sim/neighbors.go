package sim

import (
	"context"
	"net"
	"net/netip"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/model"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/model/edit"
)

// lan is the interface that leads to the clients, the real servers and the default router.
const lan = "eth0"

var defaultRouter = model.HostAddress(254)

// sendsOn reports whether the frames that the director sends on an interface arrive.
func (d *director) sendsOn(iface string) bool {
	lost := iface == lan && d.has(edit.ReceiveOnly)
	return d.online() && !lost
}

// receivesOn reports whether frames arrive at an interface of the director.
func (d *director) receivesOn(iface string) bool {
	lost := iface == lan && d.has(edit.SendOnly)
	return d.online() && !lost
}

// exchangesOn reports whether an interface of the director works in both directions.
func (d *director) exchangesOn(iface string) bool {
	return d != nil && d.sendsOn(iface) && d.receivesOn(iface)
}

// reachOnLAN returns the running host if it can respond to its neighbors, or nil.
func (d *director) reachOnLAN() *host {
	if !d.exchangesOn(lan) {
		return nil
	}
	return d.reach()
}

// macOf returns the MAC address of the interface whose first address is given.
func macOf(address netip.Addr) net.HardwareAddr {
	return append(net.HardwareAddr{2, 0}, address.AsSlice()...)
}

// Routers implements neighbor.Network.
func (*host) Routers(iface string) ([]netip.Addr, error) {
	if iface != lan {
		return nil, nil
	}
	return []netip.Addr{defaultRouter}, nil
}

// Solicit implements neighbor.Network.
func (h *host) Solicit(ctx context.Context, iface string, address netip.Addr, accept func(net.HardwareAddr) bool) (bool, error) {
	iface = h.links.physical(iface)
	if _, err := h.links.Carrier(iface); err != nil {
		return false, err
	}

	if pause(ctx, 2*lanDelay) == nil && slices.ContainsFunc(h.replies(iface, address), accept) {
		return true, nil
	}

	<-ctx.Done()
	return false, nil
}

// replies returns the MAC address in each reply to the host's ARP request.
func (h *host) replies(iface string, address netip.Addr) (macs []net.HardwareAddr) {
	if h.off.Load() || !h.director.exchangesOn(iface) {
		return nil
	}

	for _, d := range h.world.directors {
		if other := d.reach(); other != nil && other != h && d.exchangesOn(iface) {
			macs = append(macs, other.links.macsFor(iface, address)...)
		}
	}

	if iface == lan && h.reachesStation(address) {
		macs = append(macs, macOf(address))
	}
	return macs
}

// reachesStation reports whether the default router or a real server has an address, and responds to the host.
func (h *host) reachesStation(address netip.Addr) bool {
	if address == defaultRouter {
		return !h.director.has(edit.LosesRouter) && !h.director.has(edit.RouterDies)
	}
	return h.world.servers[address] != nil && h.reaches(address)
}

// physical returns the parent of a virtual interface, and any other interface itself.
func (l *links) physical(iface string) string {
	l.mu.Lock()
	defer l.mu.Unlock()

	if v, isVirtual := l.virtual[iface]; isVirtual {
		return v.Parent
	}
	return iface
}

// mac returns the MAC address of an interface, or nil if it does not exist.
func (l *links) mac(iface string) net.HardwareAddr {
	if own := l.own[iface]; own != nil {
		return macOf(own[0].Addr())
	}

	l.mu.Lock()
	defer l.mu.Unlock()

	mac, _ := net.ParseMAC(l.virtual[iface].MAC)
	return mac
}

// macsFor returns the MAC addresses with which the host responds for an address on the network of a physical interface.
func (l *links) macsFor(iface string, address netip.Addr) (macs []net.HardwareAddr) {
	if includes(l.own[iface], address) {
		return []net.HardwareAddr{l.mac(iface)}
	}

	for name, prefixes := range l.InService() {
		if l.physical(name) == iface && includes(prefixes, address) {
			macs = append(macs, l.mac(name))
		}
	}
	return macs
}
