package detour

import (
	"bytes"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"

	"github.com/vishvananda/netlink"
)

const (
	// loopbackIndex is the same in every network namespace.
	loopbackIndex = 1
	// dumpAttempts limits the attempts at a list that concurrent changes interrupt, as those of a move do.
	dumpAttempts = 20
)

// virtualMACPrefix is common to the virtual MACs of both families (RFC 9568 §7.3).
var virtualMACPrefix = []byte{0x00, 0x00, 0x5e, 0x00}

// link is a network interface.
type link struct {
	*netlink.LinkAttrs
	addresses []netlink.Addr
}

// interfaces lists the host's network interfaces.
type interfaces []link

func readInterfaces(h *netlink.Handle) (all interfaces, err error) {
	var links []netlink.Link
	var addresses []netlink.Addr
	for range dumpAttempts {
		if links, err = h.LinkList(); err == nil {
			addresses, err = h.AddrList(nil, netlink.FAMILY_ALL)
		}
		if !errors.Is(err, netlink.ErrDumpInterrupted) {
			break
		}
	}
	if err != nil {
		return nil, fmt.Errorf("list the network interfaces: %w", err)
	}

	byIndex := map[int][]netlink.Addr{}
	for _, a := range addresses {
		byIndex[a.LinkIndex] = append(byIndex[a.LinkIndex], a)
	}
	for _, l := range links {
		all = append(all, link{l.Attrs(), byIndex[l.Attrs().Index]})
	}
	return all, nil
}

func (all interfaces) named(name string) (link, error) {
	i := slices.IndexFunc(all, func(l link) bool { return l.Name == name })
	if i < 0 {
		return link{}, fmt.Errorf("interface %s does not exist", name)
	}
	return all[i], nil
}

func (all interfaces) loopbackAddresses() []netlink.Addr {
	for _, l := range all {
		if l.Index == loopbackIndex {
			return l.addresses
		}
	}
	return nil
}

// holds reports whether a VIP is in service here. The interface of a virtual MAC also has it on standby, but is down then.
func (all interfaces) holds(vip netip.Addr) bool {
	return slices.ContainsFunc(all, func(l link) bool { return l.Index != loopbackIndex && l.Flags&net.FlagUp != 0 && l.has(vip) })
}

// receivers returns an interface and those of its virtual MACs.
func (all interfaces) receivers(parent link) (devices []device) {
	for _, l := range all {
		isVirtual := l.ParentIndex == parent.Index && bytes.HasPrefix(l.HardwareAddr, virtualMACPrefix)
		if isVirtual || l.Index == parent.Index {
			devices = append(devices, device{l.Name, l.Index})
		}
	}
	return devices
}

func (l link) has(address netip.Addr) bool {
	return slices.ContainsFunc(l.addresses, func(a netlink.Addr) bool { return addressOf(a) == address })
}

func (l link) isNeighbor(address netip.Addr) bool {
	inSubnet := slices.ContainsFunc(l.addresses, func(a netlink.Addr) bool { return a.Contains(address.AsSlice()) })
	onLink := inSubnet || address.IsLinkLocalUnicast()
	return onLink && !l.has(address)
}

// arpSource returns the address that replaces a VIP in ARP requests: the first one in its subnet, or else the first one.
// Neighbors also respond to the unspecified address (RFC 5227).
func (l link) arpSource(vip netip.Addr) netip.Addr {
	source := netip.IPv4Unspecified()
	for _, a := range l.addresses {
		if a.Contains(vip.AsSlice()) {
			return addressOf(a)
		}
		if source.IsUnspecified() && addressOf(a).Is4() {
			source = addressOf(a)
		}
	}
	return source
}

func addressOf(a netlink.Addr) netip.Addr {
	address, _ := netip.AddrFromSlice(a.IP) // the kernel's addresses are valid
	return address.Unmap()
}
