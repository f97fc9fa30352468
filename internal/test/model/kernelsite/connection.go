package kernelsite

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

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/model"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/model/edit"
)

// dialer opens TCP connections from the client.
//
// The guest's kernel forwards and acknowledges a segment without waiting for any process. So a connection fails when the
// kernel has retransmitted in vain, which a lack of CPU cannot cause, and not when a response is slow.
type dialer struct{ sockets <-chan socket }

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
			for {
				fd, err := unix.Socket(unix.AF_INET, unix.SOCK_STREAM|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0)
				if err == nil {
					err = unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_REUSEADDR, 1)
				}
				select {
				case sockets <- socket{fd, err}:
				case <-ctx.Done():
					return unix.Close(fd)
				}
			}
		})
	}()
	return dialer{sockets}, errors.Join(h.IP(ctx, "address add "+edit.Stranger.String()+"/24 dev eth0"),
		h.SetSysctl("net.ipv4.tcp_syn_retries", "1"), h.SetSysctl("net.ipv4.tcp_retries2", "4"))
}

// connection is an HTTP connection through a director.
type connection struct {
	file     *os.File
	reader   *bufio.Reader
	endpoint netip.AddrPort
	server   string // the host that responded
}

// connect starts a connection. It has sent the SYN when it returns.
func (d dialer) connect(from, to netip.AddrPort) (*connection, error) {
	s, ok := <-d.sockets
	if !ok {
		return nil, context.Canceled
	} else if s.err != nil {
		return nil, s.err
	}
	err := unix.Bind(s.fd, &unix.SockaddrInet4{Addr: from.Addr().As4(), Port: int(from.Port())})
	if err == nil {
		err = unix.Connect(s.fd, &unix.SockaddrInet4{Addr: to.Addr().As4(), Port: int(to.Port())})
	}
	if err != nil && !errors.Is(err, unix.EINPROGRESS) {
		return nil, errors.Join(fmt.Errorf("connect %s: %w", to, err), unix.Close(s.fd))
	}
	file := os.NewFile(uintptr(s.fd), to.String())
	return &connection{file: file, reader: bufio.NewReaderSize(file, 256), endpoint: to}, nil
}

func (d dialer) Connect(port uint16, endpoints ...netip.AddrPort) (model.Connection, error) {
	return d.connectToAny(netip.AddrPortFrom(netip.IPv4Unspecified(), port), endpoints)
}

func (d dialer) ConnectAsStranger(port uint16, endpoints ...netip.AddrPort) (model.Connection, error) {
	return d.connectToAny(netip.AddrPortFrom(edit.Stranger, port), endpoints)
}

func (d dialer) connectToAny(from netip.AddrPort, endpoints []netip.AddrPort) (winner model.Connection, err error) {
	type result struct {
		conn *connection
		err  error
	}
	results := make(chan result, len(endpoints))
	for _, endpoint := range endpoints {
		c, err := d.connect(from, endpoint)
		if err != nil {
			results <- result{nil, err}
			continue
		}
		defer func() {
			if c != winner {
				c.Close()
			}
		}()
		go func() { results <- result{c, c.Request()} }()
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

func (c *connection) Request() error {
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
	if c.server = response.Header.Get("Server"); c.server == model.StandbyServer {
		err = fmt.Errorf("%s: the standby server responded", c.endpoint)
	}
	return errors.Join(err, response.Body.Close())
}

func (c *connection) Close() { _ = c.file.Close() }

func (c *connection) Peers() (netip.AddrPort, string) { return c.endpoint, c.server }
