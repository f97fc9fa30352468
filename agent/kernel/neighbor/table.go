package neighbor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netlink/nl"
	"github.com/vishvananda/netns"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/nlbatch"
)

// clockTick is the unit of the ages in the neighbor table.
const clockTick = 10 * time.Millisecond

// tableTimeout bounds a request for one entry, to which the kernel replies immediately.
const tableTimeout = time.Second

// table reads the kernel's neighbor table. It keeps its socket and buffers, because new ones cost more than a whole probe.
//
// mu is held during a request. conn is nil before the first one and after close.
type table struct {
	mu     sync.Mutex
	conn   *nlbatch.Conn
	closed bool
}

// lookUp is LookUp, to which it leaves missing entries, old kernels and all other errors.
func (t *table) lookUp(link int, address netip.Addr) (netlink.Neigh, error) {
	if entry, err := t.get(link, address); err == nil {
		return *entry, nil
	}
	return LookUp(link, address)
}

func (t *table) get(link int, address netip.Addr) (entry *netlink.Neigh, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()

	if t.closed {
		return nil, net.ErrClosed
	}
	if t.conn == nil {
		if t.conn, err = nlbatch.Open(netns.None(), unix.NETLINK_ROUTE, tableTimeout); err != nil {
			return nil, err
		}
	}

	request := t.conn.NewRequest()
	request.Add(unix.RTM_GETNEIGH, 0, func(b []byte) []byte { return append(b, entryKey(link, address)...) })
	err = t.conn.Exchange(context.Background(), request, func(reply nlbatch.Reply) (last bool, err error) {
		if err = reply.Err(); err == nil {
			// The entry points into its message, whose buffer the next request reuses.
			entry, err = netlink.NeighDeserialize(slices.Clone(reply.Body))
		}
		return true, err
	})
	return entry, err
}

func (t *table) close() {
	t.mu.Lock()
	defer t.mu.Unlock()

	if t.conn != nil {
		t.conn.Close()
	}
	t.conn, t.closed = nil, true
}

// entryKey returns the body of a request for one entry.
func entryKey(link int, address netip.Addr) []byte {
	header := netlink.Ndmsg{Family: uint8(nl.GetIPFamily(address.AsSlice())), Index: uint32(link)}
	return slices.Concat(header.Serialize(), nl.NewRtAttr(netlink.NDA_DST, address.AsSlice()).Serialize())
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
	get := nl.NewNetlinkRequest(unix.RTM_GETNEIGH, 0)
	get.AddRawData(entryKey(link, address))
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

// Unresolved returns the number of IPv4 neighbors that the kernel is looking for on an interface, or 0 if that cannot be read.
func (k *Kernel) Unresolved(iface string) (count int) {
	// The next packet for a neighbor that has failed restarts the search.
	const inUse = 5 * time.Second

	from, err := k.senderOn(iface, senderLasts)
	if err != nil {
		return 0
	}

	entries, _ := netlink.NeighList(from.index, netlink.FAMILY_V4)
	for _, n := range entries {
		isSought := n.State&(netlink.NUD_INCOMPLETE|netlink.NUD_PROBE) != 0
		hasJustFailed := n.State&netlink.NUD_FAILED != 0 && time.Duration(n.Updated)*clockTick < inUse
		if isSought || hasJustFailed {
			count++
		}
	}
	return count
}
