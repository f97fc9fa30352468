package vipprobe

import (
	"encoding/binary"
	"net/netip"

	"golang.org/x/sys/unix"
)

// byFamily returns the value for the family of an address.
func byFamily[T uint8 | uint16 | int | netip.Addr](a netip.Addr, ipv4, ipv6 T) T {
	if a.Is4() {
		return ipv4
	}
	return ipv6
}

func domainOf(a netip.Addr) int { return byFamily(a, unix.AF_INET, unix.AF_INET6) }

func unspecified(a netip.Addr) netip.Addr {
	return byFamily(a, netip.IPv4Unspecified(), netip.IPv6Unspecified())
}

func etherType(a netip.Addr) uint16 { return byFamily[uint16](a, unix.ETH_P_IP, unix.ETH_P_IPV6) }

// linkProtocol returns the EtherType in network byte order, for the address of a packet socket.
func linkProtocol(a netip.Addr) uint16 { return networkOrder(etherType(a)) }

func networkOrder(n uint16) uint16 {
	return binary.NativeEndian.Uint16(binary.BigEndian.AppendUint16(nil, n))
}

func sockaddr(a netip.Addr, port int) unix.Sockaddr {
	if a.Is4() {
		return &unix.SockaddrInet4{Addr: a.As4(), Port: port}
	}
	return &unix.SockaddrInet6{Addr: a.As16(), Port: port}
}
