package traffic

import (
	"errors"
	"fmt"
	"io"
	"net/netip"
	"os"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// startConnecting returns a socket whose connection is in progress.
func startConnecting(to netip.AddrPort) (socket int, err error) {
	family := unix.AF_INET6
	var address unix.Sockaddr = &unix.SockaddrInet6{Addr: to.Addr().As16(), Port: int(to.Port())}
	if to.Addr().Is4() {
		family = unix.AF_INET
		address = &unix.SockaddrInet4{Addr: to.Addr().As4(), Port: int(to.Port())}
	}
	socket, err = unix.Socket(family, unix.SOCK_STREAM|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return -1, os.NewSyscallError("socket", err)
	}
	if err := unix.Connect(socket, address); err != nil && !errors.Is(err, unix.EINPROGRESS) {
		_ = unix.Close(socket)
		return -1, os.NewSyscallError("connect", err)
	}
	return socket, nil
}

// isUnreachable reports whether a connection failed because of the network, rather than a local error.
func isUnreachable(err error) bool {
	return errors.Is(err, unix.ENETUNREACH) || errors.Is(err, unix.EHOSTUNREACH) ||
		errors.Is(err, unix.ECONNREFUSED) || errors.Is(err, unix.ENETDOWN)
}

// fetchName sends a request on a socket that is connecting, and returns the server name in the response. It closes the socket.
// With patience, givesUp decides about a request that has lost a packet.
func fetchName(socket int, target netip.AddrPort, patience time.Duration, givesUp func() bool) (name string, err error) {
	// os.File can wait on any pollable descriptor, but package net cannot adopt a socket that is still connecting.
	conn := os.NewFile(uintptr(socket), target.String())
	defer func() { _ = conn.Close() }()
	timeout := probeTimeout
	if patience > 0 {
		timeout = patience
		defer time.AfterFunc(probeTimeout, func() {
			if !lostNothing(conn) && givesUp() {
				_ = conn.SetDeadline(time.Now()) // fails only if the request has just ended
			}
		}).Stop()
	}
	if err := conn.SetDeadline(time.Now().Add(timeout)); err != nil {
		return "", err
	}
	if err := waitConnected(conn); err != nil {
		return "", err
	}
	// HTTP/1.0: the server closes after the response.
	if _, err := fmt.Fprintf(conn, "GET / HTTP/1.0\r\nHost: %s\r\n\r\n", target); err != nil {
		return "", err
	}
	response, err := io.ReadAll(io.LimitReader(conn, maxResponse))
	if err != nil {
		return "", err
	}
	head, body, ok := strings.Cut(string(response), "\r\n\r\n")
	if !ok || !strings.Contains(head, " 200 ") {
		return "", fmt.Errorf("%s answered %q", target, response)
	}
	return strings.TrimSpace(body), nil
}

// lostNothing reports whether the server has acknowledged every segment, including the SYN, without a retransmission.
func lostNothing(conn *os.File) (clean bool) {
	if raw, err := conn.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) {
			info, err := unix.GetsockoptTCPInfo(int(fd), unix.IPPROTO_TCP, unix.TCP_INFO)
			clean = err == nil && info.State != unix.BPF_TCP_SYN_SENT && info.Unacked == 0 && info.Total_retrans == 0
		})
	}
	return clean
}

// maxResponse is enough bytes for the HTTP header and a host name.
const maxResponse = 4096

// waitConnected waits until the connection is established or fails.
func waitConnected(conn *os.File) error {
	raw, err := conn.SyscallConn()
	if err != nil {
		return err
	}
	var failure error
	err = raw.Write(func(fd uintptr) (done bool) {
		code, err := unix.GetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_ERROR)
		if err != nil {
			failure = os.NewSyscallError("getsockopt", err)
			return true
		}
		if code != 0 {
			failure = os.NewSyscallError("connect", unix.Errno(code))
			return true
		}
		_, err = unix.Getpeername(int(fd))
		return err == nil // ENOTCONN: not yet
	})
	return errors.Join(err, failure)
}
