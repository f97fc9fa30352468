package link

import (
	"fmt"
	"net/netip"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/detour"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/rtwatch"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Facts returns the kernel release, and all network interfaces with all of their addresses.
func Facts() (spec.Facts, error) {
	var name unix.Utsname
	if err := unix.Uname(&name); err != nil {
		return spec.Facts{}, fmt.Errorf("read the kernel's release: %w", err)
	}

	interfaces, err := InterfaceFacts()
	return spec.Facts{KernelRelease: unix.ByteSliceToString(name.Release[:]), Interfaces: interfaces}, err
}

// NewInterfaceCache returns a cache of InterfaceFacts, for callers that ask periodically.
func NewInterfaceCache() *rtwatch.Cache[map[string]spec.NetworkInterface] {
	return rtwatch.NewCache(rtwatch.Links|rtwatch.Addresses, InterfaceFacts)
}

// InterfaceFacts returns all network interfaces with all of their addresses, by name. It omits the copy of a VIP that
// drains, for which the host does not respond to its neighbors.
func InterfaceFacts() (map[string]spec.NetworkInterface, error) {
	links, err := retryInterrupted(netlink.LinkList)
	if err != nil {
		return nil, fmt.Errorf("list the network interfaces: %w", err)
	}
	addresses, err := retryInterrupted(
		func() ([]netlink.Addr, error) { return netlink.AddrList(nil, netlink.FAMILY_ALL) },
	)
	if err != nil {
		return nil, fmt.Errorf("list the addresses: %w", err)
	}

	on := map[int][]netip.Prefix{}
	for _, a := range addresses {
		if detour.IsCopy(a) {
			continue
		}

		ip, _ := netip.AddrFromSlice(a.IP)
		bits, _ := a.Mask.Size()
		on[a.LinkIndex] = append(on[a.LinkIndex], netip.PrefixFrom(ip.Unmap(), bits))
	}

	interfaces := map[string]spec.NetworkInterface{}
	for _, l := range links {
		flags := l.Attrs().RawFlags
		interfaces[l.Attrs().Name] = spec.NetworkInterface{
			Up:        flags&unix.IFF_UP != 0,
			Running:   flags&unix.IFF_RUNNING != 0,
			Addresses: append([]netip.Prefix{}, on[l.Attrs().Index]...),
		}
	}
	return interfaces, nil
}
