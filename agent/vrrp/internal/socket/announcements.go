package socket

import (
	"bytes"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"

	"golang.org/x/net/bpf"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/sockfilter"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// OpenAnnouncements listens for the addresses that other hosts announce on the interface.
func OpenAnnouncements(iface string, index int, family spec.Family) (Announcements, error) {
	if family == spec.IPv6 {
		return openNeighborAdverts(iface, index)
	}
	return openGratuitousARP(iface, index)
}

// gratuitousARP is a packet socket that receives ARP. It does not receive what this host sends.
type gratuitousARP struct{ *os.File }

// Offsets in an ARP message for IPv4 on Ethernet (RFC 826).
const (
	arpSender = 14
	arpTarget = 24
	arpLen    = 28
)

func openGratuitousARP(iface string, index int) (Announcements, error) {
	fd, err := unix.Socket(unix.AF_PACKET, unix.SOCK_DGRAM|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, fmt.Errorf("open a packet socket for ARP on %s: %w", iface, err)
	}

	for _, s := range []setupStep{
		{"set the filter for announcements", func() error {
			return sockfilter.Attach(fd,
				bpf.LoadAbsolute{Off: arpSender, Size: 4}, // equal to the target in an announcement (RFC 5227 §3)
				bpf.TAX{},
				bpf.LoadAbsolute{Off: arpTarget, Size: 4},
				bpf.JumpIfX{Cond: bpf.JumpNotEqual, SkipTrue: 1},
				bpf.RetConstant{Val: arpLen},
				bpf.RetConstant{Val: 0},
			)
		}},
		{"bind to the interface", func() error {
			return unix.Bind(fd, &unix.SockaddrLinklayer{Protocol: bigEndian(unix.ETH_P_ARP), Ifindex: index})
		}},
	} {
		if err := s.err(); err != nil {
			return nil, errors.Join(
				fmt.Errorf("prepare the ARP socket on %s: %s: %w", iface, s.what, err),
				unix.Close(fd),
			)
		}
	}

	return gratuitousARP{os.NewFile(uintptr(fd), "ARP on "+iface)}, nil
}

func (a gratuitousARP) Next() (netip.Addr, error) {
	var message [arpLen]byte
	for {
		n, err := a.Read(message[:])
		if err != nil {
			return netip.Addr{}, err
		}
		if n == arpLen {
			return netip.AddrFrom4([4]byte(message[arpSender:])), nil
		}
	}
}

// neighborAdverts is a raw socket that receives neighbor advertisements, including this host's own.
type neighborAdverts struct {
	*os.File
	own net.HardwareAddr
}

// Offsets in a neighbor advertisement whose first option is the target's link-layer address (RFC 4861 §4.4, §4.6.1).
const (
	neighborAdvertType   = 136
	neighborAdvertTarget = 8
	neighborAdvertOption = 24
	neighborAdvertLen    = 32
	targetLinkLayer      = 2
)

func openNeighborAdverts(iface string, index int) (Announcements, error) {
	link, err := net.InterfaceByIndex(index)
	if err != nil {
		return nil, fmt.Errorf("look up %s: %w", iface, err)
	}

	fd, err := openRaw(unix.AF_INET6, unix.IPPROTO_ICMPV6, iface, index, func(fd, _ int) []setupStep {
		return []setupStep{{"set the filter for neighbor advertisements", func() error {
			var blocked unix.ICMPv6Filter
			for i := range blocked.Data {
				blocked.Data[i] = ^uint32(0)
			}
			blocked.Data[neighborAdvertType/32] &^= 1 << (neighborAdvertType % 32)
			return unix.SetsockoptICMPv6Filter(fd, unix.SOL_ICMPV6, unix.ICMPV6_FILTER, &blocked)
		}}}
	})
	if err != nil {
		return nil, err
	}

	return neighborAdverts{os.NewFile(uintptr(fd), "neighbor advertisements on "+iface), link.HardwareAddr}, nil
}

func (a neighborAdverts) Next() (netip.Addr, error) {
	var message [neighborAdvertLen]byte
	for {
		n, err := a.Read(message[:])
		if err != nil {
			return netip.Addr{}, err
		}

		hasMAC := n == neighborAdvertLen && message[neighborAdvertOption] == targetLinkLayer
		isOwn := hasMAC && bytes.Equal(message[neighborAdvertOption+2:], a.own)
		if n >= neighborAdvertOption && !isOwn {
			return netip.AddrFrom16([16]byte(message[neighborAdvertTarget:])), nil
		}
	}
}
