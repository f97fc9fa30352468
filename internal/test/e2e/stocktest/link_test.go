package stocktest

import (
	"fmt"
	"io"
	"net"
	"net/netip"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

const talkTimeout = 20 * time.Second

// link has both ends of a TCP connection, so that either can speak first.
type link struct {
	client, server net.Conn
	host           string
}

// listeners accept connections on real servers.
type listeners chan link

func listen(t *testing.T, hosts []*lab.Host, ports ...int) listeners {
	t.Helper()
	accepted := make(listeners, 100)
	for _, h := range hosts {
		for _, port := range ports {
			var l net.Listener
			must(t, h.Do(func() (err error) {
				l, err = (&net.ListenConfig{KeepAlive: -1}).Listen(t.Context(), "tcp", fmt.Sprintf(":%d", port))
				return err
			}))
			t.Cleanup(func() { _ = l.Close() })
			go func() {
				for {
					conn, err := l.Accept()
					if err != nil {
						return
					}
					accepted <- link{server: conn, host: h.Name()}
				}
			}()
		}
	}
	return accepted
}

// dial connects from an address and port of the client. The zero value lets the kernel choose.
func dial(t *testing.T, client *lab.Host, network string, from, to netip.AddrPort) (conn net.Conn, err error) {
	t.Helper()
	dialer := net.Dialer{KeepAlive: -1, Timeout: talkTimeout / 4}
	if from.IsValid() {
		dialer.LocalAddr = net.TCPAddrFromAddrPort(from)
	}
	err = client.Do(func() (err error) {
		conn, err = dialer.DialContext(t.Context(), network, to.String())
		return err
	})
	if err == nil {
		t.Cleanup(func() { _ = conn.Close() })
	}
	return conn, err
}

func (accepted listeners) connect(t *testing.T, client *lab.Host, from, to netip.AddrPort) link {
	t.Helper()
	conn, err := dial(t, client, "tcp", from, to)
	must(t, err)
	select {
	case l := <-accepted:
		t.Cleanup(func() { _ = l.server.Close() })
		l.client = conn
		return l
	case <-time.After(talkTimeout):
		t.Fatalf("no real server got the connection to %s", to)
		return link{}
	}
}

// talk sends some bytes each way on each link, from the server first.
func talk(t *testing.T, when string, size int, links ...link) {
	t.Helper()
	data, deadline := make([]byte, size), time.Now().Add(talkTimeout)
	for i, l := range links {
		for _, way := range [][2]net.Conn{{l.server, l.client}, {l.client, l.server}} {
			_, _ = way[0].SetDeadline(deadline), way[1].SetDeadline(deadline)
			go func() { _, _ = way[0].Write(data) }() // the reader sees a failure
			if _, err := io.CopyN(io.Discard, way[1], int64(size)); err != nil {
				t.Fatalf("%s: connection %d of %d, to %s, is broken: %v", when, i+1, len(links), l.client.RemoteAddr(), err)
			}
		}
	}
}

func addressOf(a net.Addr) netip.AddrPort { return netip.MustParseAddrPort(a.String()) }
