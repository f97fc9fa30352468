package traffic

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

// EchoServer is a TCP server that echoes its input.
type EchoServer struct {
	listener net.Listener

	mu      sync.Mutex
	clients map[[2]netip.AddrPort]bool // both ends: a client may use a port for several addresses
}

// ListenEcho opens an echo server's port on the host. Call Run to serve connections.
func ListenEcho(ctx context.Context, h *lab.Host, at netip.AddrPort) (*EchoServer, error) {
	l, err := h.Listen(ctx, "tcp", at.String())
	if err != nil {
		return nil, fmt.Errorf("listen on %s of %s: %w", at, h.Name(), err)
	}
	return &EchoServer{listener: l, clients: map[[2]netip.AddrPort]bool{}}, nil
}

// Clients returns the clients that are connected to an address of the host.
func (s *EchoServer) Clients(at netip.Addr) (clients []netip.AddrPort) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for ends := range s.clients {
		if ends[1].Addr() == at {
			clients = append(clients, ends[0])
		}
	}
	return clients
}

func (s *EchoServer) greet(c net.Conn) (leave func()) {
	ends := [2]netip.AddrPort{addressOf(c.RemoteAddr()), addressOf(c.LocalAddr())}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.clients[ends] = true
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		delete(s.clients, ends)
	}
}

// addressOf converts the address of a TCP endpoint.
func addressOf(a net.Addr) netip.AddrPort {
	if tcp, ok := a.(*net.TCPAddr); ok {
		return netip.AddrPortFrom(tcp.AddrPort().Addr().Unmap(), tcp.AddrPort().Port())
	}
	return netip.AddrPort{}
}

// Run serves until ctx is canceled, then closes the port and every connection.
func (s *EchoServer) Run(ctx context.Context) error {
	stop := context.AfterFunc(ctx, func() { _ = s.listener.Close() })
	defer stop()
	var serving sync.WaitGroup
	defer serving.Wait()
	for {
		c, err := s.listener.Accept()
		if ctx.Err() != nil {
			return nil
		}
		if err != nil {
			return fmt.Errorf("serve on %s: %w", s.listener.Addr(), err)
		}
		leave := s.greet(c)
		serving.Go(func() {
			defer leave()
			end := context.AfterFunc(ctx, func() { _ = c.Close() })
			defer end()
			defer func() { _ = c.Close() }()
			_, _ = io.Copy(c, c) // client disconnects are expected
		})
	}
}

// Connections are connections to an echo server. On each, a line goes back and forth every second. A broken one is not
// replaced.
type Connections struct {
	stop    context.CancelFunc
	talking sync.WaitGroup

	mu        sync.Mutex
	failed    map[netip.AddrPort]error // by client address
	responses []int                    // by connection; broken for one that has broken
}

const broken = -1

// responseTimeout bounds one round trip. The service may move meanwhile, and TCP retransmits.
const responseTimeout = 30 * time.Second

// Connect opens n connections from the host and starts sending on them. The caller must call Close.
func Connect(ctx context.Context, h *lab.Host, to netip.AddrPort, n int) (*Connections, error) {
	talk, stop := context.WithCancel(context.WithoutCancel(ctx))
	c := &Connections{stop: stop, responses: make([]int, n), failed: map[netip.AddrPort]error{}}
	for i := range n {
		conn, err := h.DialContext(ctx, "tcp", to.String())
		if err != nil {
			c.Close()
			return nil, fmt.Errorf("connection %d: %w", i, err)
		}
		c.talking.Go(func() {
			defer func() { _ = conn.Close() }()
			defer context.AfterFunc(talk, func() { _ = conn.Close() })() // Close must not wait for a response
			if err := c.talk(talk, conn, i); err != nil && talk.Err() == nil {
				c.mu.Lock()
				defer c.mu.Unlock()
				c.failed[addressOf(conn.LocalAddr())] = fmt.Errorf("connection %d: %w", i, err)
				c.responses[i] = broken
			}
		})
	}
	return c, nil
}

// Close closes all connections, including broken ones.
func (c *Connections) Close() {
	c.stop()
	c.talking.Wait()
}

// WaitForAnswers waits until every connection has completed a round trip that began after the call. It returns an error if
// connections are broken or ctx is canceled.
func (c *Connections) WaitForAnswers(ctx context.Context) error {
	err := c.Settle(ctx)
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.failed) > 0 {
		return fmt.Errorf("%d of %d connections broke: %w", len(c.failed), len(c.responses), errors.Join(slices.Collect(maps.Values(c.failed))...))
	}
	return err
}

// Settle waits until every connection has broken, or has completed a round trip that began after the call.
func (c *Connections) Settle(ctx context.Context) error {
	before := c.progress()
	for {
		now := c.progress()
		// The next response may belong to an earlier line, and the one after it cannot.
		waiting := 0
		for i := range now {
			if now[i] != broken && now[i] < before[i]+2 {
				waiting++
			}
		}
		if waiting == 0 {
			return nil
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("%d of %d connections wait for an answer: %w", waiting, len(now), context.Cause(ctx))
		case <-time.After(20 * time.Millisecond):
		}
	}
}

// Broken returns the error of each broken connection, by client address.
func (c *Connections) Broken() map[netip.AddrPort]error {
	c.mu.Lock()
	defer c.mu.Unlock()
	return maps.Clone(c.failed)
}

// progress returns the number of responses on each connection.
func (c *Connections) progress() []int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.responses)
}

func (c *Connections) talk(ctx context.Context, conn net.Conn, i int) error {
	responses := bufio.NewReader(conn)
	for n := 0; ; n++ {
		if err := conn.SetDeadline(time.Now().Add(responseTimeout)); err != nil {
			return err
		}
		line := fmt.Sprintf("%d %d\n", i, n)
		if _, err := io.WriteString(conn, line); err != nil {
			return err
		}
		response, err := responses.ReadString('\n')
		if err != nil {
			return err
		}
		if response != line {
			return fmt.Errorf("%q was answered %q", line, response)
		}
		c.mu.Lock()
		c.responses[i]++
		c.mu.Unlock()
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(time.Second):
		}
	}
}
