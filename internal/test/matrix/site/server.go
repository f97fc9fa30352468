package site

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"sync"
	"sync/atomic"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

const healthPath = "/healthz"

// server is the program on a real server. It responds with its name, to HTTP requests and to datagrams.
type server struct {
	host *lab.Host
	// addresses begin with the host's own. UDP listens on each, so that a response comes from the address of its query.
	addresses []netip.Addr

	isStalled, isFailing, hasMovedPage atomic.Bool

	cancel  context.CancelFunc
	serving sync.WaitGroup
}

func (s *server) endpoint(port uint16) netip.AddrPort {
	return netip.AddrPortFrom(s.addresses[0], port)
}

// start opens the ports. The caller must call stop, even after an error.
func (s *server) start(ctx context.Context) error {
	ctx, s.cancel = context.WithCancel(ctx)

	for _, port := range []int{servicePort, otherPort} {
		l, err := s.host.Listen(ctx, "tcp", fmt.Sprintf(":%d", port))
		if err != nil {
			return err
		}
		s.serve(ctx, l, func() { s.accept(ctx, l) })
	}

	return s.host.Do(func() error {
		for _, address := range s.addresses {
			conn, err := net.ListenUDP("udp", net.UDPAddrFromAddrPort(netip.AddrPortFrom(address, servicePort)))
			if err != nil {
				return err
			}
			s.serve(ctx, conn, func() { s.respondToDatagrams(conn) })
		}
		return nil
	})
}

// stop closes the ports and all connections.
func (s *server) stop() {
	s.cancel()
	s.serving.Wait()
}

// serve runs a task, and closes its socket when the task returns or the server stops.
func (s *server) serve(ctx context.Context, socket io.Closer, task func()) {
	s.serving.Go(func() {
		closeSocket := sync.OnceFunc(func() { _ = socket.Close() })
		defer closeSocket()
		defer context.AfterFunc(ctx, closeSocket)()
		task()
	})
}

func (s *server) accept(ctx context.Context, l net.Listener) {
	for {
		conn, err := l.Accept()
		if err != nil {
			return
		}
		s.serve(ctx, conn, func() { s.respondToRequests(conn) })
	}
}

func (s *server) respondToRequests(conn net.Conn) {
	requests := bufio.NewReader(conn)
	for {
		r, err := http.ReadRequest(requests)
		if err != nil {
			return
		}
		if s.isStalled.Load() {
			continue
		}

		if _, err := io.WriteString(conn, s.response(r.URL.Path)); err != nil || r.Close {
			return
		}
	}
}

// respondToDatagrams repeats the query before the response, so that the client can match them.
func (s *server) respondToDatagrams(conn *net.UDPConn) {
	query := make([]byte, maxMessage)
	for {
		n, from, err := conn.ReadFromUDPAddrPort(query)
		if err != nil {
			return
		}
		if !s.isStalled.Load() {
			_, _ = conn.WriteToUDPAddrPort(append(query[:n:n], s.response("/")...), from) // the client counts the loss
		}
	}
}

func (s *server) response(path string) string {
	status := http.StatusOK
	switch {
	case s.isFailing.Load():
		status = http.StatusServiceUnavailable
	case s.hasMovedPage.Load() && path == healthPath:
		status = http.StatusNotFound
	}

	name := s.host.Name()
	return fmt.Sprintf("HTTP/1.1 %d %s\r\nContent-Length: %d\r\n\r\n%s", status, http.StatusText(status), len(name), name)
}
