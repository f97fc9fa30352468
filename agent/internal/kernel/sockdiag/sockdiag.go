// Package sockdiag closes TCP connections of other processes on this host, as ss --kill does (sock_diag(7)). It does not
// decide which ones.
package sockdiag

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"

	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"
)

// The layouts of inet_diag_req_v2, inet_diag_msg and inet_diag_sockid in linux/inet_diag.h.
const (
	requestIDOffset = 8
	replyIDOffset   = 4
	idSize          = 48
	// idSourceOffset is that of the local address. The local port comes first.
	idSourceOffset = 4
)

// established selects TCP_ESTABLISHED. A process can see for itself that a connection in another state has ended.
const established = 1 << 1

// socketID is an inet_diag_sockid. It contains a cookie, so it never matches a later socket.
type socketID [idSize]byte

// Close aborts the established connections whose local end is one of some endpoints, and returns their number. It needs
// CAP_NET_ADMIN, and a kernel with CONFIG_INET_DIAG_DESTROY.
func Close(local []netip.AddrPort) (closed int, _ error) {
	conn, err := netlink.Dial(unix.NETLINK_SOCK_DIAG, nil)
	if err != nil {
		return 0, fmt.Errorf("open a sock_diag socket: %w", err)
	}
	defer func() { _ = conn.Close() }() // every request has been acknowledged

	selected := map[netip.AddrPort]bool{}
	for _, endpoint := range local {
		selected[endpoint] = true
	}

	// A server that listens on :: has IPv6 sockets for its IPv4 clients, too.
	for _, family := range []byte{unix.AF_INET, unix.AF_INET6} {
		sockets, err := conn.Execute(request(unix.SOCK_DIAG_BY_FAMILY, netlink.Dump, family, socketID{}))
		if err != nil {
			return closed, fmt.Errorf("list TCP sockets: %w", err)
		}

		for _, socket := range sockets {
			if len(socket.Data) < replyIDOffset+idSize {
				continue
			}
			id := socketID(socket.Data[replyIDOffset:])
			if !selected[id.local(family)] {
				continue
			}

			switch _, err := conn.Execute(request(unix.SOCK_DESTROY, netlink.Acknowledge, family, id)); {
			case err == nil:
				closed++
			case !errors.Is(err, unix.ENOENT): // otherwise it has closed meanwhile
				return closed, fmt.Errorf("close a TCP socket of %s: %w", id.local(family), err)
			}
		}
	}
	return closed, nil
}

func request(kind netlink.HeaderType, flags netlink.HeaderFlags, family byte, id socketID) netlink.Message {
	data := make([]byte, requestIDOffset, requestIDOffset+idSize)
	data[0], data[1] = family, unix.IPPROTO_TCP
	binary.NativeEndian.PutUint32(data[4:], established)
	return netlink.Message{Header: netlink.Header{Type: kind, Flags: netlink.Request | flags}, Data: append(data, id[:]...)}
}

func (id socketID) local(family byte) netip.AddrPort {
	address := netip.AddrFrom16([16]byte(id[idSourceOffset:])).Unmap()
	if family == unix.AF_INET {
		address = netip.AddrFrom4([4]byte(id[idSourceOffset:]))
	}
	return netip.AddrPortFrom(address, binary.BigEndian.Uint16(id[:]))
}
