package link

import (
	"encoding/binary"
	"errors"
	"net/netip"
	"syscall"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netlink/nl"
	"github.com/vishvananda/netns"
	"golang.org/x/sys/unix"
)

// addressLister lists the addresses of one interface. The netlink library requests those of all interfaces: with 10,000
// addresses on ten virtual interfaces, one such dump would use up the time budget of a takeover.
type addressLister struct {
	socket *nl.SocketHandle
}

func openAddressLister() (*addressLister, error) {
	s, err := nl.GetNetlinkSocketAt(netns.None(), netns.None(), unix.NETLINK_ROUTE)
	if err != nil {
		return nil, err
	}

	// Kernels before 4.20 ignore it and list all.
	_ = unix.SetsockoptInt(s.GetFd(), unix.SOL_NETLINK, unix.NETLINK_GET_STRICT_CHK, 1)
	return &addressLister{&nl.SocketHandle{Socket: s}}, nil
}

func (l *addressLister) close() { l.socket.Close() }

// list returns the addresses of an interface, of one family or of both.
func (l *addressLister) list(index, family int) (all []address, err error) {
	if family == netlink.FAMILY_ALL {
		four, err4 := l.list(index, netlink.FAMILY_V4)
		six, err6 := l.list(index, netlink.FAMILY_V6)
		return append(four, six...), errors.Join(err4, err6)
	}

	r := nl.NewNetlinkRequest(unix.RTM_GETADDR, unix.NLM_F_DUMP)
	r.Sockets = map[int]*nl.SocketHandle{unix.NETLINK_ROUTE: l.socket}
	head := nl.NewIfAddrmsg(family)
	head.Index = uint32(index)
	r.AddData(head)

	messages, err := r.Execute(unix.NETLINK_ROUTE, unix.RTM_NEWADDR)
	for _, m := range messages {
		head := nl.DeserializeIfAddrmsg(m)
		if int(head.Index) != index || int(head.Family) != family {
			continue
		}
		attributes, bad := nl.ParseRouteAttr(m[head.Len():])
		if bad != nil {
			return nil, bad
		}
		all = append(all, addressOf(head, attributes))
	}
	return all, err
}

// address is an entry of the kernel's list.
type address struct {
	prefix netip.Prefix
	flags  uint32
	scope  uint8
	// marked is set if an agent added the address.
	marked bool
	// label is the interface's name, unless the address was added with another one. IPv6 has none.
	label string
}

// addressOf converts a netlink message. On a point-to-point interface IFA_ADDRESS is the peer's address, and IFA_LOCAL the
// local one.
func addressOf(head *nl.IfAddrmsg, attributes []syscall.NetlinkRouteAttr) address {
	a := address{flags: uint32(head.Flags), scope: head.Scope}
	var local, peer netip.Addr
	for _, attr := range attributes {
		switch attr.Attr.Type {
		case unix.IFA_LOCAL:
			local, _ = netip.AddrFromSlice(attr.Value)
		case unix.IFA_ADDRESS:
			peer, _ = netip.AddrFromSlice(attr.Value)
		case unix.IFA_FLAGS:
			a.flags = binary.NativeEndian.Uint32(attr.Value)
		case unix.IFA_LABEL:
			a.label = unix.ByteSliceToString(attr.Value)
		case ifaProto:
			a.marked = attr.Value[0] == protocolMark
		}
	}

	a.prefix = netip.PrefixFrom(peer, int(head.Prefixlen))
	if local.IsValid() && local != peer {
		a.prefix = netip.PrefixFrom(local, local.BitLen())
	}
	return a
}

// ifaProto is IFA_PROTO of linux/if_addr.h, which records the origin of an address. Kernels before 5.18 ignore it.
const ifaProto = 11
