package httpserver

import (
	"context"
	"net"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// SegmentsOf returns the kernel's counts for the connection of a request, or the zero value if that is not TCP.
func SegmentsOf(ctx context.Context) (segments spec.Segments) {
	tracked, _ := ctx.Value(connectionKey{}).(trackedConnection)
	socket, ok := withoutTLS(tracked.conn).(*net.TCPConn)
	if !ok {
		return segments
	}

	// Both calls fail only if the connection is closed, and then nobody reads the result.
	if raw, err := socket.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) {
			if info, err := unix.GetsockoptTCPInfo(int(fd), unix.IPPROTO_TCP, unix.TCP_INFO); err == nil {
				// A segment that the client got twice was only delayed.
				lost := info.Total_retrans - min(info.Total_retrans, info.Dsack_dups)
				segments = spec.Segments{Sent: uint64(info.Data_segs_out), Lost: uint64(lost)}
			}
		})
	}
	return segments
}
