package vipprobe

import (
	"context"
	"net/netip"
	"os"
	"time"

	"golang.org/x/net/bpf"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
)

// refusalGap limits the reports to 100 a second. The kernel drops the other resets.
const refusalGap = 10 * time.Millisecond

// WatchRefusals reports the incoming resets that refuse a SYN, in the family of an address, until the context is done.
func (*Prober) WatchRefusals(ctx context.Context, family netip.Addr, report func(from netip.AddrPort, to netip.Addr)) {
	fd, err := openFiltered(linkProtocol(family), refusalFilter(family))
	if err != nil {
		return // the probes need the same permission, and report that
	}
	_ = unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_RCVBUF, 0) // the least, so that reports are recent

	socket := os.NewFile(uintptr(fd), "packet socket")
	context.AfterFunc(ctx, func() { _ = socket.Close() })

	for packet := make([]byte, maxHeaders); goroutine.Sleep(ctx, refusalGap); {
		n, _ := socket.Read(packet) // it fails once the context is done, or once when an interface goes down
		if ip, ok := parseIP(packet[:n]); ok {
			report(netip.AddrPortFrom(ip.from, portsOf(ip.payload).From), ip.to)
		}
	}
}

// refusalFilter passes the resets with sequence number 0, which only the response to a SYN has (RFC 9293, section 3.10.7.1).
func refusalFilter(family netip.Addr) []bpf.Instruction {
	return append(loadProtocol(family),
		bpf.JumpIf{Cond: bpf.JumpEqual, Val: unix.IPPROTO_TCP, SkipFalse: 5},
		bpf.LoadIndirect{Off: 13, Size: 1},
		bpf.JumpIf{Cond: bpf.JumpEqual, Val: flagRST | flagACK, SkipFalse: 3},
		bpf.LoadIndirect{Off: 4, Size: 4},
		bpf.JumpIf{Cond: bpf.JumpEqual, Val: 0, SkipFalse: 1},

		bpf.RetConstant{Val: maxHeaders},
		bpf.RetConstant{Val: 0},
	)
}
