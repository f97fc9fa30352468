package simnet

import (
	"errors"
	"io"
	"net"
	"net/netip"
	"os"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

var (
	client = netip.MustParseAddr("192.0.2.1")
	server = netip.MustParseAddrPort("192.0.2.2:80")
)

func must[T io.Closer](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func expect(t *testing.T, what string, got, want error) {
	t.Helper()
	if !errors.Is(got, want) {
		t.Errorf("%s: %v, want %v", what, got, want)
	}
}

func TestSocketsBehaveLikeTheKernels(t *testing.T) {
	var n Network
	for name, c := range map[string]struct {
		net.Listener
		dial func(string) (net.Conn, error)
	}{
		"kernel": {must(net.Listen("tcp", "127.0.0.1:0")), func(to string) (net.Conn, error) { return net.Dial("tcp", to) }},
		"memory": {must(n.Listen(server)), func(to string) (net.Conn, error) { return n.Dialer(client)(t.Context(), "tcp", to) }},
	} {
		near, far := must(c.dial(c.Addr().String())), must(c.Accept())
		_ = far.SetDeadline(time.Now().Add(time.Millisecond))
		_, err := far.Read(make([]byte, 1))
		expect(t, name+": read at the deadline", err, os.ErrDeadlineExceeded)
		_, err = io.WriteString(near, "hello")
		expect(t, name+": write and close", errors.Join(err, near.Close(), far.SetDeadline(time.Time{})), nil)
		if got, err := io.ReadAll(far); string(got) != "hello" || err != nil {
			t.Errorf("%s: read %q, %v", name, got, err)
		}
		_, err = io.WriteString(near, "late")
		expect(t, name+": write after close", err, net.ErrClosed)
		expect(t, name+": close", errors.Join(far.Close(), c.Close()), nil)
		_, err = c.Accept()
		expect(t, name+": accept after close", err, net.ErrClosed)
	}
}

func TestPartitionDelaysDataAndResetDiscardsIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var cut atomic.Bool
		n := Network{Route: func(_, _ netip.Addr) (time.Duration, bool) { return 0, !cut.Load() }}
		_, err := n.Dial(t.Context(), client, server)
		expect(t, "closed port", err, syscall.ECONNREFUSED)
		l := must(n.Listen(server))
		near, far := must(n.Dial(t.Context(), client, server)), must(l.Accept())
		for _, want := range []error{nil, syscall.ECONNRESET} {
			cut.Store(true)
			start := time.Now()
			time.AfterFunc(9500*time.Millisecond, func() { cut.Store(false) })
			if _, _ = near.Write([]byte{1}); want != nil {
				n.Reset(client)
			}
			_, err = n.Dial(t.Context(), client, server)
			expect(t, "dial during the partition", err, syscall.EHOSTUNREACH)
			_, err = far.Read(make([]byte, 1))
			if expect(t, "read", err, want); time.Since(start) != 10*time.Second {
				t.Errorf("the read ended after %s, want 10s", time.Since(start))
			}
		}
	})
}
