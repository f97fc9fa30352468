package httpserver

import (
	"context"
	"fmt"
	"net"

	"golang.org/x/sys/unix"
)

// Peer is the client of a unix socket, in the words of the log: "uid 0" and "pid 17".
type Peer struct{ User, Process string }

type peerKey struct{}

// PeerOf returns the client of a request, if that came through a unix socket.
func PeerOf(ctx context.Context) (Peer, bool) {
	peer, ok := ctx.Value(peerKey{}).(Peer)
	return peer, ok
}

// withPeer adds the user at the other end of a unix socket to the context.
func withPeer(ctx context.Context, conn net.Conn) context.Context {
	socket, ok := conn.(*net.UnixConn)
	if !ok {
		return ctx
	}
	raw, err := socket.SyscallConn()
	if err != nil {
		return ctx
	}

	// The IDs only name the caller, so a failure to read them does not reject it.
	user, process := "uid unknown", "pid unknown"
	err = raw.Control(func(fd uintptr) {
		if peer, err := unix.GetsockoptUcred(int(fd), unix.SOL_SOCKET, unix.SO_PEERCRED); err == nil {
			user = fmt.Sprintf("uid %d", peer.Uid)
			process = fmt.Sprintf("pid %d", peer.Pid)
		}
	})
	if err != nil {
		return ctx
	}

	return context.WithValue(ctx, peerKey{}, Peer{User: user, Process: process})
}
