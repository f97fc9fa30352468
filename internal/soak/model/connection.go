package model

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"os"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/lab"
)

// dialer opens TCP connections from the client.
//
// The guest's kernel forwards and acknowledges a segment without waiting for any process. So a connection fails when the
// kernel has retransmitted in vain, which a lack of CPU cannot cause, and not when a response is slow.
type dialer struct{ sockets <-chan socket }

// Source ports are consecutive. For two minutes, IPVS would take a reused port for the old connection, whatever has become
// of its server.
const (
	firstPort = 2000
	portCount = 60000
)

type socket struct {
	fd  int
	err error
}

// newDialer returns a dialer whose connections fail after two dropped SYNs, a second apart, or five dropped segments.
func newDialer(ctx context.Context, h *lab.Host) (dialer, error) {
	sockets := make(chan socket)
	// One thread creates all sockets, because entering a namespace for each is expensive in a guest.
	go func() {
		defer close(sockets)
		_ = h.Do(func() error { // if this fails, so does SetSysctl below
			for n := 0; ; n++ {
				fd, err := unix.Socket(unix.AF_INET, unix.SOCK_STREAM|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0)
				if err == nil {
					err = unix.Bind(fd, &unix.SockaddrInet4{Port: firstPort + n%portCount})
				}
				select {
				case sockets <- socket{fd, err}:
				case <-ctx.Done():
					return unix.Close(fd)
				}
			}
		})
	}()
	return dialer{sockets}, errors.Join(h.SetSysctl("net.ipv4.tcp_syn_retries", "1"), h.SetSysctl("net.ipv4.tcp_retries2", "4"))
}

// connection is an HTTP connection through a director.
type connection struct {
	file     *os.File
	reader   *bufio.Reader
	endpoint netip.AddrPort
	server   string // the host that responded
}

// connect starts a connection. It has sent the SYN when it returns.
func (d dialer) connect(to netip.AddrPort) (*connection, error) {
	s, ok := <-d.sockets
	if !ok {
		return nil, context.Canceled
	} else if s.err != nil {
		return nil, s.err
	}
	err := unix.Connect(s.fd, &unix.SockaddrInet4{Addr: to.Addr().As4(), Port: int(to.Port())})
	if err != nil && !errors.Is(err, unix.EINPROGRESS) {
		return nil, errors.Join(fmt.Errorf("connect %s: %w", to, err), unix.Close(s.fd))
	}
	file := os.NewFile(uintptr(s.fd), to.String())
	return &connection{file: file, reader: bufio.NewReaderSize(file, 256), endpoint: to}, nil
}

// open connects to all endpoints in order, and returns the first connection that gets a response.
func (d dialer) open(endpoints ...netip.AddrPort) (winner *connection, err error) {
	type result struct {
		conn *connection
		err  error
	}
	results := make(chan result, len(endpoints))
	for _, endpoint := range endpoints {
		c, err := d.connect(endpoint)
		if err != nil {
			results <- result{nil, err}
			continue
		}
		defer func() {
			if c != winner {
				c.close()
			}
		}()
		go func() { results <- result{c, c.request()} }()
	}
	for range endpoints {
		r := <-results
		if r.err == nil {
			return r.conn, nil
		}
		err = errors.Join(err, r.err)
	}
	return nil, err
}

// request sends a request and waits for the response.
func (c *connection) request() error {
	if err := c.file.SetDeadline(time.Now().Add(lab.Patience)); err != nil {
		return err
	}
	if _, err := c.file.WriteString("HEAD / HTTP/1.1\r\nHost: client\r\n\r\n"); err != nil {
		return err
	}
	response, err := http.ReadResponse(c.reader, &http.Request{Method: http.MethodHead})
	if err != nil {
		return err
	}
	if c.server = response.Header.Get("Server"); c.server == standbyHost {
		err = fmt.Errorf("%s: the standby server responded", c.endpoint)
	}
	return errors.Join(err, response.Body.Close())
}

func (c *connection) close() { _ = c.file.Close() }
