package site

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/matrix"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

const (
	requestInterval = time.Second
	// requestTimeout allows one repeated SYN, so that a delay and a loss differ.
	requestTimeout = 2500 * time.Millisecond

	// maxStall is how long the guest may stand still. Beyond that, the clients would blame the directors for it.
	maxStall = 1500 * time.Millisecond

	firstSourcePort = 20000
	// sourcePorts is how many a client of matrix.ReusedPorts has. Each is free again before its next turn.
	sourcePorts = 4
)

// clients send their requests at a steady rate, whatever became of the earlier ones.
type clients struct {
	dialer    dialer
	row       matrix.Row
	addresses addresses
	record    *record

	// reconnects makes a lasting client replace its connection before its next request.
	reconnects [matrix.Clients]atomic.Bool

	cancel      context.CancelFunc
	running     sync.WaitGroup
	dialerEnded <-chan error
	// longestStall may be read once the clients have stopped.
	longestStall time.Duration
}

func startClients(ctx context.Context, h *lab.Host, r matrix.Row, a addresses) *clients {
	c := &clients{row: r, addresses: a, record: &record{start: time.Now()}}
	ctx, c.cancel = context.WithCancel(ctx)
	c.dialer, c.dialerEnded = startDialer(ctx, h)

	c.running.Go(func() { c.measureStalls(ctx) })
	for client := range matrix.Clients {
		c.running.Go(func() {
			switch {
			case r.Has(matrix.Lasting):
				c.keepConnection(ctx, client)
			case r.Has(matrix.UDP):
				c.sendDatagrams(ctx, client)
			default:
				c.openConnections(ctx, client)
			}
		})
	}
	return c
}

// finish waits for the requests that were due before end, and stops the clients.
func (c *clients) finish(end time.Time) (*record, error) {
	time.Sleep(time.Until(end.Add(requestTimeout)))
	c.stop()

	if c.longestStall > maxStall {
		return c.record, fmt.Errorf("the host is too busy: the clients stood still for %s", c.longestStall.Round(100*time.Millisecond))
	}
	return c.record, <-c.dialerEnded
}

func (c *clients) measureStalls(ctx context.Context) {
	testmark.WatchStalls(ctx, func(length time.Duration) { c.longestStall = max(c.longestStall, length) })
}

func (c *clients) stop() {
	c.cancel()
	c.running.Wait()
}

// awaitTurn reports whether the clients still run.
func (c *clients) awaitTurn(ctx context.Context, t turn) bool {
	return lab.Sleep(ctx, time.Until(c.record.due(t))) == nil && ctx.Err() == nil
}

// dial returns a socket that is closed when ctx is canceled.
func (c *clients) dial(ctx context.Context, socketType, client, port int) (_ socket, closeSocket func(), _ error) {
	from := netip.AddrPortFrom(c.addresses.front.address(firstClient+client), uint16(port))
	s, err := c.dialer.dial(ctx, socketType, from, c.addresses.service())
	if err != nil {
		return s, nil, err
	}

	release := context.AfterFunc(ctx, func() { _ = s.Close() })
	return s, func() {
		release()
		_ = s.Close()
	}, nil
}

func (c *clients) openConnections(ctx context.Context, client int) {
	for t := (turn{client: client}); c.awaitTurn(ctx, t); t.number++ {
		// The kernel may pick a recent port by chance, so short clients count theirs up.
		port := firstSourcePort + t.number
		if c.row.Has(matrix.ReusedPorts) {
			port = firstSourcePort + t.number%sourcePorts
		}

		sent := t
		c.running.Go(func() { c.record.add(sent, c.request(ctx, client, port)) })
	}
}

// request uses a connection of its own, which the server closes first.
func (c *clients) request(ctx context.Context, client, port int) response {
	s, closeSocket, err := c.dial(ctx, unix.SOCK_STREAM, client, port)
	if err != nil {
		return response{}
	}
	defer closeSocket()

	_ = s.SetDeadline(time.Now().Add(requestTimeout)) // fails only on a closed socket, as does the exchange
	message, err := s.exchange("GET / HTTP/1.0\r\n\r\n")
	if err != nil {
		s.resetOnClose()
		return response{}
	}

	_, _ = s.receive() // the end of the stream
	return response{server: serverOf(message), isDelayed: s.hasRepeated()}
}

func (c *clients) keepConnection(ctx context.Context, client int) {
	for t := (turn{client: client}); c.awaitTurn(ctx, t); {
		t = c.useConnection(ctx, t)
	}
}

// useConnection opens a connection at a turn, and returns the first turn that needs another one.
func (c *clients) useConnection(ctx context.Context, t turn) turn {
	opened := time.Now()
	s, closeSocket, err := c.dial(ctx, unix.SOCK_STREAM, t.client, firstSourcePort+t.number)
	if err != nil {
		return c.record.next(t)
	}
	defer closeSocket()

	// Like most programs, the client gives up on a handshake, but not on an open connection.
	_ = s.SetWriteDeadline(opened.Add(requestTimeout))
	for hasWorked := false; ; hasWorked = true {
		message, err := s.exchange("GET / HTTP/1.1\r\nHost: site\r\n\r\n")
		if err != nil {
			if hasWorked && ctx.Err() == nil {
				c.record.addBroken(opened)
			}
			return c.record.next(t)
		}

		_ = s.SetWriteDeadline(time.Time{})
		c.record.add(t, response{server: serverOf(message)})
		t = c.record.next(t)
		if !c.awaitTurn(ctx, t) || c.reconnects[t.client].Swap(false) {
			return t
		}
	}
}

func (c *clients) sendDatagrams(ctx context.Context, client int) {
	s, closeSocket, err := c.dial(ctx, unix.SOCK_DGRAM, client, firstSourcePort)
	if err != nil {
		return
	}
	defer closeSocket()

	c.running.Go(func() {
		for {
			// Any other error reports an ICMP message about an earlier query.
			message, err := s.receive()
			if errors.Is(err, os.ErrClosed) {
				return
			}

			t := turn{client: client}
			if _, err := fmt.Fscan(strings.NewReader(message), &t.number); err == nil {
				c.record.add(t, response{server: serverOf(message)})
			}
		}
	})

	for t := (turn{client: client}); c.awaitTurn(ctx, t); t.number++ {
		_, _ = fmt.Fprintln(s, t.number) // the turn then has no response
	}
}

// servesNewClient tries a few times, because a failed server may still get its share.
func (s *site) servesNewClient(ctx context.Context) bool {
	var isServed atomic.Bool
	var attempts sync.WaitGroup
	for i := range 2 * serverCount {
		attempts.Go(func() {
			if s.clients.askOnce(ctx, newClientNumber-firstClient, firstSourcePort+i) != "" {
				isServed.Store(true)
			}
		})
	}
	attempts.Wait()
	return isServed.Load()
}

// askOnce returns the name of the server that responds, or "".
func (c *clients) askOnce(ctx context.Context, client, port int) string {
	if !c.row.Has(matrix.UDP) {
		return c.request(ctx, client, port).server
	}

	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	s, closeSocket, err := c.dial(ctx, unix.SOCK_DGRAM, client, port)
	if err != nil {
		return ""
	}
	defer closeSocket()

	message, _ := s.exchange("0\n") // empty after an error
	return serverOf(message)
}

// reachesServer reports whether a director routes a client to a nat server, past the virtual server.
func (s *site) reachesServer(ctx context.Context) bool {
	if !s.row.Has(matrix.NAT) {
		return false
	}

	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	conn, err := s.Client.DialContext(ctx, "tcp", s.servers[0].endpoint(otherPort).String())
	if err == nil {
		_ = conn.Close()
	}
	return err == nil
}
