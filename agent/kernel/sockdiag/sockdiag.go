// Package sockdiag lists and closes TCP connections of other processes on this host, as ss does (sock_diag(7)). It does not
// decide which ones.
package sockdiag

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"
	"slices"

	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"
)

// The layouts of inet_diag_req_v2, inet_diag_msg and inet_diag_sockid in linux/inet_diag.h.
const (
	requestIDOffset  = 8
	replyStateOffset = 1
	replyTimerOffset = 2
	replyIDOffset    = 4
	idSize           = 48

	localPortOffset, remotePortOffset       = 0, 2
	localAddressOffset, remoteAddressOffset = 4, 20
	interfaceOffset                         = 36

	timeWaitTimer = 3
)

// Sets of TCP states.
const (
	established = 1 << unix.BPF_TCP_ESTABLISHED
	receiving   = established | 1<<unix.BPF_TCP_FIN_WAIT1 | 1<<unix.BPF_TCP_FIN_WAIT2
	opening     = 1<<unix.BPF_TCP_SYN_SENT | 1<<unix.BPF_TCP_SYN_RECV
	closing     = 1<<unix.BPF_TCP_FIN_WAIT1 | 1<<unix.BPF_TCP_FIN_WAIT2 | 1<<unix.BPF_TCP_CLOSE_WAIT |
		1<<unix.BPF_TCP_LAST_ACK | 1<<unix.BPF_TCP_CLOSING
)

// socketID is an inet_diag_sockid. It contains a cookie, so it never matches a later socket.
type socketID [idSize]byte

// Socket is this host's end of a TCP connection.
type Socket struct {
	Local, Remote netip.AddrPort
	// Finished means that the process has closed the socket, and that the other end has received everything.
	Finished bool
	// Receives means that the handshake is complete, and that the other end has not closed.
	Receives bool
	// Interface is the index of the interface or VRF to which the socket is bound, or 0.
	Interface int
	Reception

	family byte
	id     socketID
}

// List returns the sockets of some local addresses, from the start of the handshake until both ends have closed.
func List(local map[netip.Addr]bool) ([]Socket, error) {
	return list(opening|established|closing, func(s Socket) bool { return local[s.Local.Addr()] })
}

// All is List for all local addresses.
func All() ([]Socket, error) {
	return list(opening|established|closing, func(Socket) bool { return true })
}

// Clients returns the clients that have completed a handshake with each of some endpoints, even if they have closed recently.
// It omits this host's own programs, which connect from the address of the endpoint.
func Clients(local []netip.AddrPort) (map[netip.AddrPort][]netip.AddrPort, error) {
	sockets, err := list(established|closing|1<<unix.BPF_TCP_TIME_WAIT, func(s Socket) bool {
		return s.Remote.Addr() != s.Local.Addr() && slices.Contains(local, s.Local)
	})

	clients := map[netip.AddrPort][]netip.AddrPort{}
	for _, s := range sockets {
		clients[s.Local] = append(clients[s.Local], s.Remote)
	}
	return clients, err
}

// Served returns those of some local addresses that have an established connection, in order. It omits the same programs as Clients.
func Served(local map[netip.Addr]bool) (served []netip.Addr, _ error) {
	sockets, err := list(established, func(s Socket) bool { return s.Remote.Addr() != s.Local.Addr() && local[s.Local.Addr()] })
	for _, s := range sockets {
		served = append(served, s.Local.Addr())
	}

	slices.SortFunc(served, netip.Addr.Compare)
	return slices.Compact(served), err
}

// Close aborts the established connections whose local end is one of some endpoints, and returns their number. A process
// can see for itself that a connection in another state has ended.
func Close(local []netip.AddrPort) (closed int, _ error) {
	sockets, err := list(established, func(s Socket) bool { return slices.Contains(local, s.Local) })
	if err != nil {
		return 0, err
	}
	return Abort(sockets)
}

func list(states uint32, selects func(Socket) bool) (all []Socket, _ error) {
	conn, err := netlink.Dial(unix.NETLINK_SOCK_DIAG, nil)
	if err != nil {
		return nil, fmt.Errorf("open a sock_diag socket: %w", err)
	}
	defer func() { _ = conn.Close() }() // it was only read

	// A server that listens on :: has IPv6 sockets for its IPv4 clients, too.
	for _, family := range []byte{unix.AF_INET, unix.AF_INET6} {
		replies, err := conn.Execute(request(unix.SOCK_DIAG_BY_FAMILY, netlink.Dump, states, Socket{family: family}))
		if err != nil {
			return nil, fmt.Errorf("list TCP sockets: %w", err)
		}

		for _, reply := range replies {
			if len(reply.Data) < replyIDOffset+idSize {
				continue
			}

			s := Socket{family: family, id: socketID(reply.Data[replyIDOffset:])}
			s.Local = s.endpoint(localAddressOffset, localPortOffset)
			s.Remote = s.endpoint(remoteAddressOffset, remotePortOffset)
			s.Finished = reply.Data[replyTimerOffset] == timeWaitTimer
			s.Receives = receiving&(1<<reply.Data[replyStateOffset]) != 0
			s.Interface = int(binary.NativeEndian.Uint32(s.id[interfaceOffset:]))
			if selects(s) {
				s.Reception = parseReception(reply.Data)
				all = append(all, s)
			}
		}
	}
	return all, nil
}

// Abort resets the connections that are still open, and returns their number. It needs CAP_NET_ADMIN, and a kernel with
// CONFIG_INET_DIAG_DESTROY.
func Abort(sockets []Socket) (closed int, _ error) {
	conn, err := netlink.Dial(unix.NETLINK_SOCK_DIAG, nil)
	if err != nil {
		return 0, fmt.Errorf("open a sock_diag socket: %w", err)
	}
	defer func() { _ = conn.Close() }() // every request has been acknowledged

	for _, s := range sockets {
		if s.Finished {
			continue
		}

		switch _, failure := conn.Execute(request(unix.SOCK_DESTROY, netlink.Acknowledge, 0, s)); {
		case failure == nil:
			closed++
		case errors.Is(failure, unix.ENOENT), errors.Is(failure, unix.ESTALE): // it has closed meanwhile
		default:
			err = fmt.Errorf("close a TCP socket of %s: %w", s.Local, failure)
		}
	}

	// Older kernels also return this error for a socket that has just entered TIME_WAIT.
	if closed > 0 && errors.Is(err, unix.EOPNOTSUPP) {
		err = nil
	}
	return closed, err
}

func request(kind netlink.HeaderType, flags netlink.HeaderFlags, states uint32, s Socket) netlink.Message {
	data := make([]byte, requestIDOffset, requestIDOffset+idSize)
	data[0], data[1], data[2] = s.family, unix.IPPROTO_TCP, 1<<(infoAttribute-1)
	binary.NativeEndian.PutUint32(data[4:], states)
	return netlink.Message{Header: netlink.Header{Type: kind, Flags: netlink.Request | flags}, Data: append(data, s.id[:]...)}
}

func (s Socket) endpoint(addressOffset, portOffset int) netip.AddrPort {
	address := netip.AddrFrom16([16]byte(s.id[addressOffset:])).Unmap()
	if s.family == unix.AF_INET {
		address = netip.AddrFrom4([4]byte(s.id[addressOffset:]))
	}
	return netip.AddrPortFrom(address, binary.BigEndian.Uint16(s.id[portOffset:]))
}
