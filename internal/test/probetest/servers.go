package probetest

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// Handler handles a connection. A nil one refuses it.
type Handler func(net.Conn)

// Connect returns an in-memory connection to the handler.
func (handle Handler) Connect() (net.Conn, error) {
	if handle == nil {
		return nil, unix.ECONNREFUSED
	}

	client, server := net.Pipe()
	go func() {
		handle(server)
		_ = server.Close()
	}()
	return client, nil
}

// Dial is a probe.Network.Dial that connects every address to the handler.
func (handle Handler) Dial(*net.Dialer, context.Context, string, string) (net.Conn, error) { //nolint:revive // that signature
	return handle.Connect()
}

// Raw responds to a request with a text and closes the connection.
func Raw(response string) func(net.Conn) {
	return func(c net.Conn) {
		if _, err := http.ReadRequest(bufio.NewReader(c)); err != nil {
			return
		}
		_, _ = io.WriteString(c, response)
	}
}

// bound returns a socket with a port on which nothing listens yet.
func bound(t *testing.T) (fd int, address string) {
	t.Helper()
	fd, err := unix.Socket(unix.AF_INET, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = unix.Close(fd) })
	if err := unix.Bind(fd, &unix.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}}); err != nil {
		t.Fatal(err)
	}
	name, err := unix.Getsockname(fd)
	if err != nil {
		t.Fatal(err)
	}
	return fd, fmt.Sprintf("127.0.0.1:%d", name.(*unix.SockaddrInet4).Port)
}

// ClosedPort returns an address that refuses connections during the test.
func ClosedPort(t *testing.T) string {
	t.Helper()
	_, address := bound(t)
	return address
}

// Blackhole returns an address that does not respond: its queue of connections is full, so the kernel drops further ones.
func Blackhole(t *testing.T) string {
	t.Helper()
	fd, address := bound(t)
	if err := unix.Listen(fd, 0); err != nil {
		t.Fatal(err)
	}
	for range 16 {
		conn, err := net.DialTimeout("tcp", address, 100*time.Millisecond)
		if err != nil {
			return address
		}
		t.Cleanup(func() { _ = conn.Close() })
	}
	t.Fatal("the queue of connections does not fill up")
	return ""
}
