package vipprobe

import (
	"context"
	"encoding/binary"
	"fmt"
	"net/netip"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/inetsum"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// sender delivers IP packets to one server.
type sender struct {
	send  func(packet []byte) error
	close func()
}

// openSender returns a sender for the forwarding method. Direct routing uses the shared packet socket, because closing
// one takes milliseconds.
func openSender(ctx context.Context, r route, req Request, shared *packetSocket) (sender, error) {
	if req.Tunnel != (spec.TunnelOptions{}) {
		return openTunnel(req.Server, req.To.Addr(), req.Tunnel)
	}
	to, err := linkAddress(ctx, r)
	return sender{send: func(packet []byte) error { return shared.send(packet, to) }, close: func() {}}, err
}

// openTunnel returns a sender that encapsulates as IPVS does. The kernel adds the outer IP header.
func openTunnel(server, vip netip.Addr, tunnel spec.TunnelOptions) (sender, error) {
	inner := byFamily[uint8](vip, unix.IPPROTO_IPIP, unix.IPPROTO_IPV6)
	kind := unix.SOCK_RAW
	protocol := int(inner)
	wrap := func(packet []byte) []byte { return packet }
	switch tunnel.Type {
	case spec.GUE:
		kind, protocol = unix.SOCK_DGRAM, unix.IPPROTO_UDP
		wrap = func(packet []byte) []byte { return slices.Concat([]byte{0, inner, 0, 0}, packet) }
	case spec.GRE:
		protocol = unix.IPPROTO_GRE
		wrap = func(packet []byte) []byte { return inGRE(packet, etherType(vip), tunnel.Checksum == spec.Checksum) }
	}

	fd, err := unix.Socket(domainOf(server), kind|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, protocol)
	if err != nil {
		return sender{}, err
	}
	s := sender{
		send:  func(packet []byte) error { return unix.Sendto(fd, wrap(packet), 0, sockaddr(server, tunnel.Port)) },
		close: func() { _ = unix.Close(fd) },
	}

	// A server drops IPv6 datagrams without a checksum by default. The probe must not get further than clients do.
	if tunnel.Type == spec.GUE && tunnel.Checksum == spec.NoChecksum && server.Is6() {
		if err := unix.SetsockoptInt(fd, unix.IPPROTO_UDP, unix.UDP_NO_CHECK6_TX, 1); err != nil {
			s.close()
			return sender{}, err
		}
	}
	return s, nil
}

// Overhead returns the bytes that the IP and TCP headers take in a client's packet, and those that the tunnel adds.
func (r Request) Overhead() (headers, tunnel int) {
	tunnel = byFamily(r.Server, ipv4Header, ipv6Header)
	switch r.Tunnel.Type {
	case spec.GUE:
		tunnel += 8 + 4
		if r.Tunnel.Checksum == spec.RemoteChecksum {
			tunnel += 4 + 4
		}
	case spec.GRE:
		tunnel += 4
		if r.Tunnel.Checksum == spec.Checksum {
			tunnel += 4
		}
	}
	return byFamily(r.To.Addr(), ipv4Header, ipv6Header) + tcpHeader, tunnel
}

// inGRE adds the header of RFC 2784.
func inGRE(packet []byte, etherType uint16, withChecksum bool) []byte {
	if !withChecksum {
		return append(binary.BigEndian.AppendUint16([]byte{0, 0}, etherType), packet...)
	}
	wrapped := slices.Concat(binary.BigEndian.AppendUint16([]byte{0x80, 0}, etherType), make([]byte, 4), packet)
	binary.BigEndian.PutUint16(wrapped[4:], inetsum.Of(wrapped).Checksum())
	return wrapped
}

// linkAddress returns where direct routing sends frames for a server.
func linkAddress(ctx context.Context, r route) (*unix.SockaddrLinklayer, error) {
	mac, err := r.resolve(ctx)
	if err != nil {
		return nil, err
	}

	to := &unix.SockaddrLinklayer{Protocol: linkProtocol(r.server), Ifindex: r.link}
	if len(mac) > len(to.Addr) {
		return nil, fmt.Errorf("link-layer addresses of %d bytes are not supported", len(mac))
	}
	to.Halen = uint8(copy(to.Addr[:], mac))
	return to, nil
}
