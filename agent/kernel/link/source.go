package link

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Source returns the index of an interface and the address to send adverts from: the primary IPv4 or the link-local IPv6
// address, but never a claimed one. If there is none, the error explains why. The index is valid if only the address is
// missing.
func (k *Kernel) Source(iface string, family spec.Family) (index int, primary netip.Addr, err error) {
	l, err := k.upLink(iface)
	if err != nil {
		return 0, netip.Addr{}, err
	}
	return k.sourceOn(l, iface, family)
}

// SourceWhileDown is Source for an interface that may be down or without carrier.
func (k *Kernel) SourceWhileDown(iface string, family spec.Family) (index int, primary netip.Addr, err error) {
	l, err := k.upLink(iface)
	if l == nil {
		return 0, netip.Addr{}, err
	}
	return k.sourceOn(l, iface, family)
}

func (k *Kernel) sourceOn(l netlink.Link, iface string, family spec.Family) (index int, primary netip.Addr, err error) {
	index = l.Attrs().Index
	list, err := k.netlink.list(l)
	interrupted := errors.Is(err, netlink.ErrDumpInterrupted)
	if err != nil && !interrupted {
		return index, netip.Addr{}, fmt.Errorf("list the addresses of %s: %w", iface, err)
	}

	find, what := k.primary, "IPv4"
	if family == spec.IPv6 {
		find, what = k.linkLocal, "link-local IPv6"
	}

	// An interrupted list may lack the address, so the last one stays in use while the kernel still has it.
	key := sourceKey{iface, family}
	if last := k.lastSource(key); interrupted && last.IsValid() && k.netlink.isLocal(index, last) {
		return index, last, nil
	}

	primary = find(iface, list)
	if !primary.IsValid() {
		return index, netip.Addr{}, fmt.Errorf("interface %s has no %s address", iface, what)
	}

	k.setLastSource(key, primary)
	return index, primary, nil
}

// sourceKey identifies an address that adverts are sent from.
type sourceKey struct {
	iface  string
	family spec.Family
}

// lastSource returns the last result of Source.
func (k *Kernel) lastSource(key sourceKey) netip.Addr {
	k.sourcesMu.Lock()
	defer k.sourcesMu.Unlock()
	return k.sources[key]
}

func (k *Kernel) setLastSource(key sourceKey, a netip.Addr) {
	k.sourcesMu.Lock()
	defer k.sourcesMu.Unlock()
	k.sources[key] = a
}

// HardwareAddress returns the MAC by which neighbors know an interface, or "" if there is none. Loopback and dummy
// interfaces have no neighbors, so they yield "".
func (k *Kernel) HardwareAddress(iface string) string {
	l, err := k.netlink.link(iface)
	if err != nil || l.Attrs().RawFlags&(unix.IFF_LOOPBACK|unix.IFF_NOARP) != 0 {
		return ""
	}
	return l.Attrs().HardwareAddr.String()
}

// OwnAddresses returns what an interface can send ARP and NDP queries from, which is never a VIP.
func (k *Kernel) OwnAddresses(iface string) (index int, mac net.HardwareAddr, own []netip.Prefix, err error) {
	l, err := k.netlink.link(iface)
	if err != nil {
		return 0, nil, nil, fmt.Errorf("inspect interface %s: %w", iface, err)
	}
	if l.Attrs().EncapType != "ether" || l.Attrs().RawFlags&unix.IFF_NOARP != 0 {
		return 0, nil, nil, fmt.Errorf("interface %s has no Ethernet neighbors: %w", iface, errors.ErrUnsupported)
	}

	list, err := allowPartial(k.netlink.list(l))
	if err != nil {
		return 0, nil, nil, fmt.Errorf("list the addresses of %s: %w", iface, err)
	}

	for _, a := range list {
		if a.scope < unix.RT_SCOPE_HOST && usable(a) && !k.ours(iface, a) {
			own = append(own, a.prefix)
		}
	}
	return l.Attrs().Index, l.Attrs().HardwareAddr, own, nil
}

// Carrier returns the index of an interface, or 0 if it does not exist. The error explains why it is not up or has no
// carrier.
func (k *Kernel) Carrier(iface string) (index int, err error) {
	l, err := k.upLink(iface)
	if l != nil {
		index = l.Attrs().Index
	}
	return index, err
}

// upLink returns an error for a link that is not operational, along with the link if it exists.
func (k *Kernel) upLink(iface string) (netlink.Link, error) {
	l, err := k.netlink.link(iface)
	if isAbsent(err) {
		return nil, fmt.Errorf("interface %s does not exist", iface)
	}
	if err != nil {
		return nil, fmt.Errorf("inspect interface %s: %w", iface, err)
	}

	switch flags := l.Attrs().RawFlags; {
	case flags&unix.IFF_UP == 0:
		return l, fmt.Errorf("interface %s is down", iface)
	case flags&unix.IFF_RUNNING == 0:
		return l, fmt.Errorf("interface %s has no carrier", iface)
	}
	return l, nil
}

// primary returns the host's first own IPv4 address without host scope. A virtual address may precede it, in another subnet
// or until preferOwnAddresses has run.
func (k *Kernel) primary(iface string, list []address) netip.Addr {
	for _, a := range list {
		p := a.prefix
		if p.Addr().Is4() && a.scope < unix.RT_SCOPE_HOST && !k.ours(iface, a) {
			return p.Addr()
		}
	}
	return netip.Addr{}
}

// linkLocal returns the host's own link-local address. If there are several, it returns the oldest, which the kernel lists
// last, so that a new address changes nothing.
func (k *Kernel) linkLocal(iface string, list []address) (found netip.Addr) {
	for _, a := range list {
		p := a.prefix
		isLinkLocal := p.Addr().Is6() && p.Addr().IsLinkLocalUnicast()
		if isLinkLocal && usable(a) && !k.ours(iface, a) {
			found = p.Addr()
		}
	}
	return found
}

// usable reports whether duplicate address detection has ended without finding a duplicate.
func usable(a address) bool { return a.flags&(unix.IFA_F_TENTATIVE|unix.IFA_F_DADFAILED) == 0 }

// CheckSource explains why adverts cannot be sent from an address. It returns nil if the address is on the interface and
// belongs to the host.
func (k *Kernel) CheckSource(iface string, ip netip.Addr) error {
	l, err := k.netlink.link(iface)
	if err != nil {
		return fmt.Errorf("inspect interface %s: %w", iface, err)
	}

	list, err := k.netlink.list(l)
	interrupted := errors.Is(err, netlink.ErrDumpInterrupted)
	if err != nil && !interrupted {
		return fmt.Errorf("list the addresses of %s: %w", iface, err)
	}

	for _, a := range list {
		if a.prefix.Addr() == ip && usable(a) && !k.ours(iface, a) {
			return nil
		}
	}

	// An interrupted list may lack an address that exists.
	listed := slices.ContainsFunc(list, func(a address) bool { return a.prefix.Addr() == ip })
	if interrupted && !listed && k.netlink.isLocal(l.Attrs().Index, ip) {
		return nil
	}
	return fmt.Errorf("interface %s has no address %s of its own", iface, ip)
}

// interfaceNames returns the interfaces that can have a virtual router.
func (k *Kernel) interfaceNames() ([]string, error) {
	links, err := allowPartial(retryInterrupted(k.netlink.handle.LinkList))
	if err != nil {
		return nil, fmt.Errorf("list the interfaces: %w", err)
	}

	var names []string
	for _, l := range links {
		if multicasts(l) && !k.netlink.virtual.isOurName(l.Attrs().Name) {
			names = append(names, l.Attrs().Name)
		}
	}
	return names, nil
}

func multicasts(l netlink.Link) bool {
	const wanted = unix.IFF_MULTICAST
	return l.Attrs().RawFlags&(wanted|unix.IFF_LOOPBACK) == wanted
}
