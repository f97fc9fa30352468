package neighbor

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netlink/nl"
	"github.com/vishvananda/netns"
	"golang.org/x/sys/unix"
)

// clockTick is the unit of the ages in the neighbor table.
const clockTick = 10 * time.Millisecond

// table reads the kernel's neighbor table. It keeps its socket, because opening one costs more than a whole probe. Without one,
// each request opens its own.
type table struct {
	open    sync.Once
	sockets map[int]*nl.SocketHandle
}

func (t *table) lookUp(link int, address netip.Addr) (netlink.Neigh, error) {
	t.open.Do(func() {
		if s, err := nl.GetNetlinkSocketAt(netns.None(), netns.None(), unix.NETLINK_ROUTE); err == nil {
			t.sockets = map[int]*nl.SocketHandle{unix.NETLINK_ROUTE: {Socket: s}}
		}
	})
	return lookUp(t.sockets, link, address)
}

func (t *table) close() {
	t.open.Do(func() {})
	for _, s := range t.sockets {
		s.Socket.Close()
	}
}

// fate is what the firewall did with an ARP reply.
type fate int

const (
	passed fate = iota
	dropped
	// unrecorded means that only the next reply will show it.
	unrecorded
)

// fateOf reads from the neighbor table whether the kernel has processed a reply, because the packet socket gets its copy
// before the arp family of nftables does. In any doubt the reply has passed.
func (t *table) fateOf(r received, requested time.Time) fate {
	// The second look allows for a kernel that is still processing the reply on another CPU.
	for _, pause := range []time.Duration{0, time.Millisecond} {
		time.Sleep(pause)

		entry, err := t.lookUp(r.index, r.Address)
		if err != nil || entry.State&(netlink.NUD_PERMANENT|netlink.NUD_NOARP) != 0 {
			return passed
		}

		// The kernel records a reply only in an existing entry. Adding an empty one sends nothing.
		if entry.IP == nil {
			if netlink.NeighAdd(&netlink.Neigh{LinkIndex: r.index, IP: r.Address.AsSlice()}) != nil {
				return passed
			}
			return unrecorded
		}

		if time.Duration(entry.Confirmed)*clockTick <= time.Since(requested)+clockTick {
			return passed
		}
	}
	return dropped
}

// LookUp returns the entry of the kernel's neighbor table, or the zero value if there is none.
func LookUp(link int, address netip.Addr) (netlink.Neigh, error) {
	return lookUp(nil, link, address)
}

func lookUp(sockets map[int]*nl.SocketHandle, link int, address netip.Addr) (netlink.Neigh, error) {
	get := nl.NewNetlinkRequest(unix.RTM_GETNEIGH, 0)
	get.Sockets = sockets
	get.AddData(&netlink.Ndmsg{Family: uint8(nl.GetIPFamily(address.AsSlice())), Index: uint32(link)})
	get.AddData(nl.NewRtAttr(netlink.NDA_DST, address.AsSlice()))
	messages, err := get.Execute(unix.NETLINK_ROUTE, unix.RTM_NEWNEIGH)
	switch {
	case errors.Is(err, unix.EOPNOTSUPP): // before Linux 5.0
		return find(link, address)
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

// find is LookUp by listing all neighbors of the link.
func find(link int, address netip.Addr) (netlink.Neigh, error) {
	all, err := netlink.NeighList(link, nl.GetIPFamily(address.AsSlice()))
	if i := slices.IndexFunc(all, func(n netlink.Neigh) bool { return n.IP.Equal(address.AsSlice()) }); i >= 0 {
		return all[i], nil
	}
	if errors.Is(err, netlink.ErrDumpInterrupted) {
		err = nil
	}
	return netlink.Neigh{}, err
}

// Recent returns the neighbors that the kernel has resolved or is resolving on an interface, the most recently used first.
func (k *Kernel) Recent(iface string) ([]netip.Addr, error) {
	from, err := k.senderOn(iface, senderLasts)
	if err != nil {
		return nil, err
	}

	entries, err := netlink.NeighList(from.index, netlink.FAMILY_ALL)
	if err != nil && !errors.Is(err, netlink.ErrDumpInterrupted) {
		return nil, fmt.Errorf("list the neighbors on %s: %w", iface, err)
	}
	slices.SortFunc(entries, func(a, b netlink.Neigh) int { return cmp.Compare(a.Used, b.Used) })

	var all []netip.Addr
	for _, n := range entries {
		isCurrent := n.State != netlink.NUD_NONE && n.State&(netlink.NUD_NOARP|netlink.NUD_FAILED) == 0
		if address, ok := netip.AddrFromSlice(n.IP); ok && isCurrent {
			all = append(all, address.Unmap())
		}
	}
	return all, nil
}
