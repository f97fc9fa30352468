package bfd

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"syscall"

	"golang.org/x/sys/unix"
)

// RFC 5881 §4 and §5, and RFC 5883 §5.
const (
	port            = 3784
	multihopPort    = 4784
	firstSourcePort = 49152
	lastSourcePort  = 65535
	hopLimit        = 255
)

// Port returns the UDP port of a session with a router that is up to this many hops away.
func Port(hops int) uint16 {
	if hops > 1 {
		return multihopPort
	}
	return port
}

type socketOption struct{ level, name, value int }

func networkOf(a netip.Addr) string {
	if a.Is4() {
		return "udp4"
	}
	return "udp6"
}

// openSender opens a session's socket. Its port derives from the router, so that a resumed session usually keeps it.
func openSender(router, source netip.Addr) (socket *net.UDPConn, err error) {
	hops := socketOption{unix.IPPROTO_IPV6, unix.IPV6_UNICAST_HOPS, hopLimit}
	if router.Is4() {
		hops = socketOption{unix.IPPROTO_IP, unix.IP_TTL, hopLimit}
	}

	// The source address may appear later.
	freeBind := socketOption{unix.IPPROTO_IP, unix.IP_FREEBIND, 1}

	for p := lastSourcePort - 16*int(router.As16()[15]); p >= firstSourcePort; p-- {
		socket, err = open(networkOf(router), source, p, hops, freeBind)
		if !errors.Is(err, unix.EADDRINUSE) {
			break
		}
	}
	return socket, err
}

func open(network string, address netip.Addr, port int, options ...socketOption) (*net.UDPConn, error) {
	config := net.ListenConfig{Control: func(_, _ string, c syscall.RawConn) (err error) {
		controlErr := c.Control(func(fd uintptr) {
			for _, o := range options {
				err = errors.Join(err, unix.SetsockoptInt(int(fd), o.level, o.name, o.value))
			}
		})
		return errors.Join(controlErr, err)
	}}

	local := net.UDPAddr{IP: address.AsSlice(), Zone: address.Zone(), Port: port}
	socket, err := config.ListenPacket(context.Background(), network, local.String())
	if err != nil {
		return nil, fmt.Errorf("open a BFD socket: %w", err)
	}
	return socket.(*net.UDPConn), nil
}
