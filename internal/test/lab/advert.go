package lab

import (
	"errors"
	"net"
	"time"

	"golang.org/x/net/ipv4"
)

// AwaitAdvert returns when the next multicast VRRP advert for IPv4 arrives on eth0.
func (h *Host) AwaitAdvert(timeout time.Duration) error {
	return h.Do(func() error {
		conn, err := net.ListenPacket("ip4:112", "0.0.0.0")
		if err != nil {
			return err
		}
		defer func() { _ = conn.Close() }()

		link, err := net.InterfaceByName("eth0")
		if err != nil {
			return err
		}
		group := &net.IPAddr{IP: net.IPv4(224, 0, 0, 18)}
		if err := errors.Join(ipv4.NewPacketConn(conn).JoinGroup(link, group), conn.SetDeadline(time.Now().Add(timeout))); err != nil {
			return err
		}

		_, _, err = conn.ReadFrom(make([]byte, link.MTU))
		return err
	})
}
