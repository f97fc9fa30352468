package main

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

const (
	// connectionInterval is the time between two lasting connections, which are busy and idle in turn.
	connectionInterval = 100 * time.Millisecond
	// busyRequests is how many requests a busy connection sends, one each second.
	busyRequests = 10
	// handshakeTimeout is shorter than a retransmission. The probe already counts the connections that cannot be opened.
	handshakeTimeout = 900 * time.Millisecond
)

// connections are lasting connections to the service. They open at a steady rate, so that a move meets some of every age.
// Read the fields after run has returned.
type connections struct {
	service netip.AddrPort

	mu     sync.Mutex
	opened int
	broken []error
}

// run opens connections until ctx is canceled, and returns when each has had its last response or has broken.
func (c *connections) run(ctx context.Context, client *lab.Host) error {
	var open sync.WaitGroup
	defer open.Wait()
	tick := time.NewTicker(connectionInterval)
	defer tick.Stop()

	for n := 0; ; n++ {
		select {
		case <-ctx.Done():
			return nil
		case <-tick.C:
		}

		pauses := []func(){func() {
			<-ctx.Done()
			time.Sleep(time.Duration(n) * time.Millisecond) // a burst would overflow the VM's interface
		}}
		if isBusy := n%2 == 0; isBusy {
			pauses = slices.Repeat([]func(){func() { time.Sleep(time.Second) }}, busyRequests-1)
		}
		open.Go(func() { c.use(ctx, client, pauses) })
	}
}

// use opens a connection, and sends a request at its start and after each pause.
func (c *connections) use(ctx context.Context, client *lab.Host, pauses []func()) {
	var conn net.Conn
	if client.Do(func() (err error) {
		// Keepalives would make an idle connection known to connection sync, and most clients send none.
		dialer := net.Dialer{Timeout: handshakeTimeout, KeepAlive: -1}
		conn, err = dialer.DialContext(ctx, "tcp", c.service.String())
		return err
	}) != nil {
		return
	}
	defer func() { _ = conn.Close() }()

	began, responses := time.Now(), bufio.NewReader(conn)
	err := request(conn, responses)
	for _, pause := range pauses {
		if err != nil {
			break
		}
		pause()
		err = request(conn, responses)
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	if c.opened++; err != nil {
		c.broken = append(c.broken, fmt.Errorf("opened at %s: %w", began.UTC().Format("15:04:05.000"), err))
	}
}

func request(conn net.Conn, responses *bufio.Reader) error {
	if err := conn.SetDeadline(time.Now().Add(patience)); err != nil {
		return err
	}
	if _, err := io.WriteString(conn, "GET / HTTP/1.1\r\nHost: vip\r\n\r\n"); err != nil {
		return err
	}
	response, err := http.ReadResponse(responses, nil)
	if err != nil {
		return err
	}
	return response.Body.Close()
}
