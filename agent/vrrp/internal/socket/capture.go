package socket

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"time"

	"golang.org/x/net/bpf"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/sockfilter"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/packet"
)

// Capture receives the VRRP datagrams that any program sends or receives on an interface.
type Capture struct{ file *os.File }

// OpenCapture starts a capture on an interface. It needs CAP_NET_RAW, sends nothing, and joins no group: multicast arrives
// only if another program on this host has joined the group.
func OpenCapture(iface string) (*Capture, error) {
	link, err := net.InterfaceByName(iface)
	if err != nil {
		return nil, fmt.Errorf("look up %s: %w", iface, err)
	}

	// The protocol is set by bind, after the filter. Otherwise the socket would fill up with other traffic.
	fd, err := unix.Socket(unix.AF_PACKET, unix.SOCK_DGRAM|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, fmt.Errorf("open a packet socket on %s: %w", iface, err)
	}

	err = sockfilter.Attach(fd, onlyVRRP()...)
	if err == nil {
		// Only a socket for all protocols gets what this host sends (packet(7)).
		err = unix.Bind(fd, &unix.SockaddrLinklayer{Protocol: bigEndian(unix.ETH_P_ALL), Ifindex: link.Index})
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("prepare the packet socket on %s: %w", iface, err), unix.Close(fd))
	}
	return &Capture{os.NewFile(uintptr(fd), "adverts on "+iface)}, nil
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

// Next returns the next datagram and whether this host sent it, or the context's error.
func (c *Capture) Next(ctx context.Context) (datagram []byte, sent bool, err error) {
	stop := context.AfterFunc(ctx, func() { _ = c.file.SetReadDeadline(time.Unix(1, 0)) }) // unblocks Read
	defer stop()

	raw, err := c.file.SyscallConn()
	if err != nil {
		return nil, false, err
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
			return nil, false, ctx.Err()
		}
		if err := errors.Join(waited, err); err != nil && !errors.Is(err, unix.EINTR) {
			return nil, false, fmt.Errorf("read adverts: %w", err)
		}

		if n > 0 {
			link, _ := from.(*unix.SockaddrLinklayer)
			return room[:n], link != nil && link.Pkttype == unix.PACKET_OUTGOING, nil
		}
	}
}

// Close stops the capture.
func (c *Capture) Close() error { return c.file.Close() }
