package socket

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"time"

	"golang.org/x/net/bpf"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/packet"
)

// ObservedAdvert is an advert that an Observer captured.
type ObservedAdvert struct {
	packet.Packet
	Source, Destination netip.Addr
	Checksum            packet.Checksum
	// Sent is set if this machine has sent it.
	Sent bool
}

// Observer hears the adverts that an interface receives and those that it sends, of any program.
type Observer struct{ file *os.File }

// Observe begins to listen on an interface. It needs CAP_NET_RAW, sends nothing, and joins no group: what others
// multicast arrives only where a program of this machine has joined.
func Observe(iface string) (*Observer, error) {
	link, err := net.InterfaceByName(iface)
	if err != nil {
		return nil, fmt.Errorf("look up %s: %w", iface, err)
	}
	// The protocol is set by bind, after the filter. Otherwise the socket would fill up with other traffic.
	fd, err := unix.Socket(unix.AF_PACKET, unix.SOCK_DGRAM|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, fmt.Errorf("open a packet socket on %s: %w", iface, err)
	}
	err = attachFilter(fd, onlyVRRP())
	if err == nil {
		// Only a socket for all protocols gets what this machine sends (packet(7)).
		err = unix.Bind(fd, &unix.SockaddrLinklayer{Protocol: bigEndian(unix.ETH_P_ALL), Ifindex: link.Index})
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("prepare the packet socket on %s: %w", iface, err), unix.Close(fd))
	}
	return &Observer{os.NewFile(uintptr(fd), "adverts on "+iface)}, nil
}

// onlyVRRP passes datagrams of either family whose protocol is VRRP.
func onlyVRRP() []bpf.Instruction {
	return []bpf.Instruction{
		bpf.LoadAbsolute{Off: 0, Size: 1},
		bpf.ALUOpConstant{Op: bpf.ALUOpShiftRight, Val: 4},
		bpf.JumpIf{Cond: bpf.JumpEqual, Val: 6, SkipTrue: 2},
		bpf.LoadAbsolute{Off: 9, Size: 1},
		bpf.Jump{Skip: 1},
		bpf.LoadAbsolute{Off: 6, Size: 1},
		bpf.JumpIf{Cond: bpf.JumpEqual, Val: packet.Protocol, SkipFalse: 1},
		bpf.RetConstant{Val: 1 << 16},
		bpf.RetConstant{Val: 0},
	}
}

// Next returns the next valid advert of either version. It returns the context's error when that ends.
func (o *Observer) Next(ctx context.Context) (ObservedAdvert, error) {
	stop := context.AfterFunc(ctx, func() { _ = o.file.SetReadDeadline(time.Unix(1, 0)) }) // Read ends
	defer stop()
	raw, err := o.file.SyscallConn()
	if err != nil {
		return ObservedAdvert{}, err
	}
	var room [1 << 16]byte
	for {
		var n int
		var from unix.Sockaddr
		waited := raw.Read(func(fd uintptr) bool {
			n, from, err = unix.Recvfrom(int(fd), room[:], 0)
			return !errors.Is(err, unix.EAGAIN)
		})
		if ctx.Err() != nil {
			return ObservedAdvert{}, ctx.Err()
		}
		if err := errors.Join(waited, err); err != nil && !errors.Is(err, unix.EINTR) {
			return ObservedAdvert{}, fmt.Errorf("read adverts: %w", err)
		}
		if a, ok := advertOf(room[:max(n, 0)]); ok {
			link, _ := from.(*unix.SockaddrLinklayer)
			a.Sent = link != nil && link.Pkttype == unix.PACKET_OUTGOING
			return a, nil
		}
	}
}

// advertOf parses a datagram with an advert of either version.
func advertOf(b []byte) (a ObservedAdvert, ok bool) {
	d, reason := packet.ParseDatagram(b)
	if reason != packet.Accepted || len(d.Message) == 0 {
		return ObservedAdvert{}, false
	}
	p, checksum, reason := packet.ParseInto(d.Message, d.Message[0]>>4, d.Source, d.Destination, true, nil)
	return ObservedAdvert{Packet: p, Source: d.Source, Destination: d.Destination, Checksum: checksum}, reason == packet.Accepted
}

// Close ends listening.
func (o *Observer) Close() error { return o.file.Close() }
