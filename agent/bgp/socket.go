package bgp

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	portBGP = 179
	// sentTTL suits every router: one with TTL security (RFC 5082) requires it, and the others accept any.
	sentTTL = 255
	// callTimeout is longer than the kernel takes to give up on resolving a neighbor.
	callTimeout = 5 * time.Second
)

// dial connects to a router with the source address, password and TTL of the session.
func dial(ctx context.Context, v spec.BGPPeer) (*net.TCPConn, error) {
	dialer := net.Dialer{Timeout: callTimeout, KeepAlive: -1, Control: func(_, _ string, c syscall.RawConn) error { return prepare(c, v) }}
	return dialer.DialTCP(ctx, "tcp", netip.AddrPortFrom(v.Source(), 0), netip.AddrPortFrom(v.Router(), portBGP))
}

// localAddress returns the director's address in a connection, without a zone.
func localAddress(conn *net.TCPConn) netip.Addr {
	local, _ := conn.LocalAddr().(*net.TCPAddr)
	return local.AddrPort().Addr().Unmap().WithZone("")
}

// acknowledged reports whether the router's TCP has acknowledged everything that was written.
func acknowledged(conn *net.TCPConn) (all bool) {
	if socket, err := conn.SyscallConn(); err == nil {
		_ = socket.Control(func(fd uintptr) { // it fails only if the connection is closed
			pending, err := unix.IoctlGetInt(int(fd), unix.SIOCOUTQ) // #nosec G115 -- a descriptor
			all = err == nil && pending == 0
		})
	}
	return all
}

// prepare gives a socket the password and the TTLs that the speaker uses.
func prepare(socket syscall.RawConn, v spec.BGPPeer) (err error) {
	controlled := socket.Control(func(fd uintptr) {
		if v.Password != "" {
			err = unix.SetsockoptTCPMD5Sig(int(fd), unix.IPPROTO_TCP, unix.TCP_MD5SIG, signature(v)) // #nosec G115 -- a descriptor
		}
		level, ttl, minTTL := unix.IPPROTO_IP, unix.IP_TTL, unix.IP_MINTTL
		if v.Address.Is6() {
			level, ttl, minTTL = unix.IPPROTO_IPV6, unix.IPV6_UNICAST_HOPS, unix.IPV6_MINHOPCOUNT
		}
		err = errors.Join(err, unix.SetsockoptInt(int(fd), level, ttl, sentTTL), // #nosec G115 -- a descriptor
			unix.SetsockoptInt(int(fd), level, minTTL, v.MinTTL())) // #nosec G115 -- a descriptor
	})
	if controlled != nil {
		return controlled
	}
	return err
}

// signature is the key for segments to and from a router (RFC 2385).
func signature(v spec.BGPPeer) *unix.TCPMD5Sig {
	const afterPort, afterFlow = 2, 6                       // where an address begins in struct sockaddr_in and sockaddr_in6, behind the family
	key := &unix.TCPMD5Sig{Keylen: uint16(len(v.Password))} // #nosec G115 -- validated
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
