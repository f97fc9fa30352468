package lab

import (
	"errors"
	"net"
	"time"

	"golang.org/x/net/ipv4"
	"golang.org/x/net/ipv6"
)

// AwaitAdvert returns when the next multicast VRRP advert for IPv4 arrives on eth0.
func (h *Host) AwaitAdvert(timeout time.Duration) error {
	return h.awaitAdvert("ip4:112", &net.IPAddr{IP: net.IPv4(224, 0, 0, 18)}, timeout)
}

// AwaitIPv6Advert is AwaitAdvert for IPv6.
func (h *Host) AwaitIPv6Advert(timeout time.Duration) error {
	return h.awaitAdvert("ip6:112", &net.IPAddr{IP: net.ParseIP("ff02::12")}, timeout)
}

func (h *Host) awaitAdvert(network string, group *net.IPAddr, timeout time.Duration) error {
	return h.Do(func() error {
		conn, err := net.ListenPacket(network, "")
		if err != nil {
			return err
		}
		defer func() { _ = conn.Close() }()

		link, err := net.InterfaceByName("eth0")
		if err != nil {
			return err
		}
		join := ipv4.NewPacketConn(conn).JoinGroup
		if group.IP.To4() == nil {
			join = ipv6.NewPacketConn(conn).JoinGroup
		}
		if err := errors.Join(join(link, group), conn.SetDeadline(time.Now().Add(timeout))); err != nil {
			return err
		}

		_, _, err = conn.ReadFrom(make([]byte, link.MTU))
		return err
	})
}
