package bgp

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"strconv"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/bgp/internal/bfd"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	portBGP = 179
	// sentTTL suits every router: one with TTL security (RFC 5082) requires it, and the others accept any.
	sentTTL = 255
	// dialTimeout is longer than the kernel takes to give up on resolving a neighbor.
	dialTimeout = 5 * time.Second
)

// hostNetwork is the Network of this host's sockets.
type hostNetwork struct{ bfd bfd.Sessions }

func (*hostNetwork) Dial(ctx context.Context, v spec.BGPPeer) (Conn, error) {
	dialer := net.Dialer{
		KeepAlive: -1,
		Control:   func(_, _ string, c syscall.RawConn) error { return prepare(c, v) },
	}

	conn, err := dialer.DialTCP(ctx, "tcp", netip.AddrPortFrom(v.Source(), 0), netip.AddrPortFrom(v.Router(), portBGP))
	if err != nil {
		return nil, err
	}
	return tcpConn{conn}, nil
}

func (*hostNetwork) SourceFor(a netip.Addr) netip.Addr {
	connection, err := net.Dial("udp", net.JoinHostPort(a.String(), strconv.Itoa(portBGP)))
	if err != nil {
		return netip.Addr{}
	}
	defer func() { _ = connection.Close() }()

	if local, ok := connection.LocalAddr().(*net.UDPAddr); ok {
		return local.AddrPort().Addr().Unmap()
	}
	return netip.Addr{}
}

func (h *hostNetwork) StartBFD(v spec.BGPPeer, resume bool, lost func()) error {
	return h.bfd.Start(bfd.Config{
		Router: v.Router(), Source: v.Source(), Hops: v.Multihop, Resume: resume, Lost: lost,
		Interval: v.BFD.Interval.Std(), Multiplier: uint8(v.BFD.Multiplier),
	})
}

func (h *hostNetwork) BFDUp(router netip.Addr) bool { return h.bfd.Up(router) }

func (h *hostNetwork) StopBFD(router netip.Addr, silence time.Duration) { h.bfd.Stop(router, silence) }

type tcpConn struct{ *net.TCPConn }

func (conn tcpConn) Acknowledged() (all bool) {
	if socket, err := conn.SyscallConn(); err == nil {
		_ = socket.Control(func(fd uintptr) { // it fails only if the connection is closed
			pending, err := unix.IoctlGetInt(int(fd), unix.SIOCOUTQ)
			all = err == nil && pending == 0
		})
	}
	return all
}

// prepare gives a socket the password and the TTLs that the speaker uses.
func prepare(socket syscall.RawConn, v spec.BGPPeer) (err error) {
	controlled := socket.Control(func(fd uintptr) {
		if v.Password != "" {
			err = unix.SetsockoptTCPMD5Sig(int(fd), unix.IPPROTO_TCP, unix.TCP_MD5SIG, signature(v))
		}

		level, ttl, minTTL := unix.IPPROTO_IP, unix.IP_TTL, unix.IP_MINTTL
		if v.Address.Is6() {
			level, ttl, minTTL = unix.IPPROTO_IPV6, unix.IPV6_UNICAST_HOPS, unix.IPV6_MINHOPCOUNT
		}
		err = errors.Join(err, unix.SetsockoptInt(int(fd), level, ttl, sentTTL),
			unix.SetsockoptInt(int(fd), level, minTTL, v.MinTTL()))
	})
	if controlled != nil {
		return controlled
	}
	return err
}

// signature is the key for segments to and from a router (RFC 2385).
func signature(v spec.BGPPeer) *unix.TCPMD5Sig {
	// These are the offsets of the address in struct sockaddr_in and sockaddr_in6, counted from the end of the family.
	const afterPort, afterFlow = 2, 6

	key := &unix.TCPMD5Sig{Keylen: uint16(len(v.Password))}
	copy(key.Key[:], v.Password)

	if v.Address.Is4() {
		key.Addr.Family = unix.AF_INET
		copy(key.Addr.Data[afterPort:], v.Address.AsSlice())
	} else {
		key.Addr.Family = unix.AF_INET6
		copy(key.Addr.Data[afterFlow:], v.Address.AsSlice())
	}
	return key
}
