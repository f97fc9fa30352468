package vrrp

import (
	"errors"
	"net/netip"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/rawsys"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/packet"
)

// outConn is a network without other senders. Its datagrams are delivered to a socket.
type outConn struct {
	fd   int
	sink netip.AddrPort
}

// advertSink is the socket that receives from an outConn.
type advertSink struct{ fd int }

func newOutConn(t *testing.T) (outConn, advertSink) {
	t.Helper()
	var fds [2]int
	for i := range fds {
		fd, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = unix.Close(fd) })
		if err := unix.Bind(fd, &unix.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}}); err != nil {
			t.Fatal(err)
		}
		fds[i] = fd
	}
	address, err := unix.Getsockname(fds[1])
	if err != nil {
		t.Fatal(err)
	}
	port := uint16(address.(*unix.SockaddrInet4).Port)
	return outConn{fds[0], netip.AddrPortFrom(addr("127.0.0.1"), port)}, advertSink{fds[1]}
}

// adverts waits for a total number of adverts, and returns the count for each virtual router.
func (h advertSink) adverts(t *testing.T, all uint64) (of map[uint8]uint64) {
	t.Helper()
	of = map[uint8]uint64{}
	buf := make([]byte, 2048)
	for range all {
		for {
			if _, err := unix.Poll([]unix.PollFd{{Fd: int32(h.fd), Events: unix.POLLIN}}, 10_000); !errors.Is(err, unix.EINTR) {
				break // the read reports the error
			}
		}
		if _, err := unix.Read(h.fd, buf); err != nil {
			t.Fatalf("%d adverts were counted, and %v heard: %v", all, of, err)
		}
		of[buf[packet.IPv4HeaderLen+1]]++
	}
	return of
}

func (c outConn) FD() int                     { return c.fd }
func (c outConn) Receive([]byte) (int, error) { return 0, nil }
func (c outConn) Close() error                { return nil }

func (c outConn) Send(datagram []byte) error {
	var call rawsys.Datagram
	c.Prepare(&call, datagram)
	return call.Send()
}

func (c outConn) Prepare(call *rawsys.Datagram, datagram []byte) {
	call.FD, call.Data = c.fd, append(call.Data[:0], datagram...)
	call.ToIP(c.sink, 0)
}

func TestEventLoop_55_SendsRegularAdvertsInItsSleep(t *testing.T) {
	t.Parallel()
	const interval = 500 * ms // a stall of three intervals would make the routers backups
	l, _ := crowd(t, interval, 0, interval/2)
	conn, sink := newOutConn(t)
	l.ports[0].conn = conn
	first, second := l.routers[0], l.routers[1]
	for first.sent.Load() < 5 || second.sent.Load() < 5 {
		command := time.AfterFunc(2*interval, l.Wake)
		err := l.wait()
		if command.Stop(); err != nil {
			t.Fatal(err)
		}
		l.runOnce() // a busy host may miss the window for sending an advert without reading first
	}
	all := first.sent.Load() + second.sent.Load()
	if of := sink.adverts(t, all); of[1] != first.sent.Load() || of[2] != second.sent.Load() {
		t.Errorf("%d adverts were heard, and %d and %d counted", of, first.sent.Load(), second.sent.Load())
	}
	if got := l.lateness.Snapshot().Count; got != all {
		t.Errorf("lateness of %d adverts was counted, want %d", got, all)
	}
	for _, r := range l.routers {
		next, pending := r.machine.Deadline()
		if last := time.Duration(r.lastAdvert.Load()); !pending || next <= last || next > last+2*interval {
			t.Errorf("the next advert of %d is due at %s, and the last one left at %s", r.vrid, next, last)
		}
	}
}

// Another router may have taken over meanwhile, so its adverts have to be read first.
func TestEventLoop_74_SendsNoVeryLateAdvertInItsSleep(t *testing.T) {
	t.Parallel()
	l, _ := crowd(t, 10*ms, -11*ms)
	l.ports[0].conn, _ = newOutConn(t)
	if err := l.wait(); err != nil { // this must not block
		t.Fatal(err)
	}
	if got := l.routers[0].sent.Load(); got > 0 {
		t.Errorf("sent %d adverts", got)
	}
}
