package vipprobe

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"
	"time"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"
)

const (
	// confirmed are the states of a neighbor that needs no resolution, and usable those that have a link-layer address.
	confirmed = netlink.NUD_PERMANENT | netlink.NUD_NOARP | netlink.NUD_REACHABLE | netlink.NUD_DELAY | netlink.NUD_PROBE
	usable    = confirmed | netlink.NUD_STALE

	maxResolvePause = 50 * time.Millisecond
)

// resolve returns the link-layer address of the next hop, which is empty on a link without any. Like a forwarded packet,
// it makes the kernel resolve an unknown neighbor and confirm a stale one.
func (r route) resolve(ctx context.Context) (net.HardwareAddr, error) {
	n, err := lookUpNeighbor(r.link, r.nextHop)
	if err != nil || n.State&confirmed != 0 {
		return n.HardwareAddr, err
	}

	if n.State&usable == 0 {
		if l, err := netlink.LinkByIndex(r.link); err != nil || l.Attrs().RawFlags&unix.IFF_NOARP != 0 {
			return nil, err
		}
	}

	if err := netlink.NeighSet(&netlink.Neigh{LinkIndex: r.link, IP: r.nextHop.AsSlice(), Flags: netlink.NTF_USE}); err != nil {
		return nil, err
	}

	for pause := time.Millisecond; err == nil && n.State&usable == 0; pause = min(2*pause, maxResolvePause) {
		select {
		case <-ctx.Done():
			return nil, unix.EHOSTUNREACH
		case <-time.After(pause):
			n, err = lookUpNeighbor(r.link, r.nextHop)
		}
	}
	return n.HardwareAddr, err
}

// lookUpNeighbor returns the zero value if the kernel has no entry.
func lookUpNeighbor(link int, address netip.Addr) (netlink.Neigh, error) {
	get := nl.NewNetlinkRequest(unix.RTM_GETNEIGH, 0)
	get.AddData(&netlink.Ndmsg{Family: uint8(domainOf(address)), Index: uint32(link)})
	get.AddData(nl.NewRtAttr(netlink.NDA_DST, address.AsSlice()))
	messages, err := get.Execute(unix.NETLINK_ROUTE, unix.RTM_NEWNEIGH)
	switch {
	case errors.Is(err, unix.EOPNOTSUPP): // before Linux 5.0
		return findNeighbor(link, address)
	case errors.Is(err, unix.ENOENT):
		return netlink.Neigh{}, nil
	case err != nil, len(messages) == 0:
		return netlink.Neigh{}, err
	}

	n, err := netlink.NeighDeserialize(messages[0])
	if err != nil {
		return netlink.Neigh{}, err
	}
	return *n, nil
}

// findNeighbor is lookUpNeighbor by listing all neighbors of the link.
func findNeighbor(link int, address netip.Addr) (netlink.Neigh, error) {
	all, err := netlink.NeighList(link, domainOf(address))
	if i := slices.IndexFunc(all, func(n netlink.Neigh) bool { return n.IP.Equal(address.AsSlice()) }); i >= 0 {
		return all[i], nil
	}
	if errors.Is(err, netlink.ErrDumpInterrupted) {
		err = nil
	}
	return netlink.Neigh{}, err
}
