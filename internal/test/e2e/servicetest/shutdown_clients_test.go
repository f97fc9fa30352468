package servicetest

import (
	"bufio"
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"os"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

const (
	keptConnections = 1000
	keptPace        = 2 * time.Second
	newPace         = 50 * time.Millisecond
	responseTimeout = 5 * time.Second
)

// proxyClients keep connections to a proxy busy, and open new ones.
type proxyClients struct {
	running sync.WaitGroup
	// closeKept closes each kept connection after a last request.
	closeKept, stopNew func()

	// broken counts kept connections, and includes those that hung. opened and failed count new ones.
	broken, hung, opened, failed atomic.Int64
}

func startProxyClients(t *testing.T, from *lab.Host, vips []string) *proxyClients {
	t.Helper()
	keeping, closeKept := context.WithCancel(t.Context())
	opening, stopNew := context.WithCancel(t.Context())
	c := &proxyClients{closeKept: closeKept, stopNew: stopNew}
	t.Cleanup(c.stop)

	for i := range keptConnections {
		conn, err := connectToProxy(from, vips[i%len(vips)])
		must(t, err)
		c.running.Go(func() { c.keep(keeping, conn, keptPace*time.Duration(i)/keptConnections) })
	}

	c.running.Go(func() {
		for i := 0; lab.Sleep(opening, newPace) == nil; i++ {
			c.running.Go(func() { c.open(from, vips[i%len(vips)]) })
		}
	})
	return c
}

func (c *proxyClients) stop() {
	c.closeKept()
	c.stopNew()
	c.running.Wait()
}

func (c *proxyClients) keep(ctx context.Context, conn net.Conn, offset time.Duration) {
	defer func() { _ = conn.Close() }()

	var err error
	for pause := offset; err == nil && ctx.Err() == nil; pause = keptPace {
		time.Sleep(pause)
		err = requestFromProxy(conn)
	}

	if err != nil {
		c.broken.Add(1)
	}
	if errors.Is(err, os.ErrDeadlineExceeded) {
		c.hung.Add(1)
	}
}

func (c *proxyClients) open(from *lab.Host, vip string) {
	c.opened.Add(1)
	if conn, err := connectToProxy(from, vip); err != nil || conn.Close() != nil {
		c.failed.Add(1)
	}
}

// connectToProxy returns a connection on which one request has succeeded.
func connectToProxy(from *lab.Host, vip string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(context.Background(), responseTimeout)
	defer cancel()

	conn, err := from.DialContext(ctx, "tcp", vip+":80")
	if err != nil {
		return nil, err
	}
	if err := requestFromProxy(conn); err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	return conn, nil
}

func requestFromProxy(conn net.Conn) error {
	_ = conn.SetDeadline(time.Now().Add(responseTimeout))
	if _, err := io.WriteString(conn, "GET / HTTP/1.1\r\nHost: vip\r\n\r\n"); err != nil {
		return err
	}

	response, err := http.ReadResponse(bufio.NewReader(conn), nil)
	if err != nil {
		return err
	}
	return response.Body.Close()
}
