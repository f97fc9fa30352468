package socket

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"time"

	"github.com/mdlayher/packet"
	"golang.org/x/net/bpf"
	"golang.org/x/sys/unix"
)

// AwaitStation returns when the interface receives a frame from another host, or ctx is done. The switch's own
// frames, such as spanning tree BPDUs, do not count: it sends them before it forwards.
func AwaitStation(ctx context.Context, iface string, index int) error {
	return awaitFrame(ctx, iface, index, []bpf.Instruction{
		bpf.LoadExtension{Num: bpf.ExtType},
		bpf.JumpIf{Cond: bpf.JumpEqual, Val: unix.PACKET_OUTGOING, SkipTrue: 4},
		bpf.LoadExtension{Num: bpf.ExtProto},
		bpf.JumpIf{Cond: bpf.JumpEqual, Val: unix.ETH_P_IP, SkipTrue: 3},
		bpf.JumpIf{Cond: bpf.JumpEqual, Val: unix.ETH_P_ARP, SkipTrue: 2},
		bpf.JumpIf{Cond: bpf.JumpEqual, Val: unix.ETH_P_IPV6, SkipTrue: 1},
		bpf.RetConstant{Val: 0},
		bpf.RetConstant{Val: 1},
	})
}

// awaitFrame returns when the interface has received a frame that the filter accepts, or ctx is done.
func awaitFrame(ctx context.Context, iface string, index int, filter []bpf.Instruction) error {
	program, err := bpf.Assemble(filter)
	if err != nil {
		return err
	}

	on := net.Interface{Name: iface, Index: index}
	conn, err := packet.Listen(&on, packet.Datagram, unix.ETH_P_ALL, &packet.Config{Filter: program})
	if err != nil {
		return fmt.Errorf("open a packet socket on %s: %w", iface, err)
	}

	// A deadline in the past unblocks the read.
	stop := context.AfterFunc(ctx, func() { _ = conn.SetReadDeadline(time.Unix(1, 0)) })
	defer stop()

	_, _, err = conn.ReadFrom(make([]byte, 1))
	if errors.Is(err, os.ErrDeadlineExceeded) {
		err = nil
	}
	return errors.Join(err, conn.Close())
}
