package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"syscall"
	"time"
)

// haproxy responds to each request with its director's name.
type haproxy struct {
	// backupOnLoopback makes d2's proxy pass its checks without serving the VIP.
	backupOnLoopback bool
}

const haproxyConfig = `global
  nbthread 1
  maxconn 200
frontend web
  mode http
  timeout client 30s
  bind %s:80
  monitor-uri /healthz
  timeout tarpit %s
  http-request tarpit deny_status 200 if { path /slow }
  http-request return status 200 hdr Server %s
`

func (h haproxy) install(_ context.Context, _ *site, n *node) error {
	address := "*"
	if h.backupOnLoopback && n.index == d2 {
		address = "127.0.0.1"
	}
	return os.WriteFile(n.file("haproxy.cfg"), fmt.Appendf(nil, haproxyConfig, address, slowResponse, nodeName(n.index)), 0o600)
}

func (haproxy) start(ctx context.Context, n *node) error {
	n.server = n.Host.Command(ctx, "haproxy", "-db", "-f", n.file("haproxy.cfg"))
	if err := n.server.Start(); err != nil {
		return err
	}

	err := n.Host.Do(func() error {
		return await(ctx, func() error {
			_, err := httpSession("127.0.0.1").request(ctx)
			return err
		})
	})
	return errors.Join(err, os.WriteFile(n.file(stoppedFile), []byte("0\n"), 0o600))
}

func (haproxy) crash(n *node) error {
	return errors.Join(n.endServer(syscall.SIGKILL), os.WriteFile(n.file(stoppedFile), []byte("1\n"), 0o600))
}

// checks are those of the tutorial, with the process in place of the unit, because the lab's hosts have no systemd.
func (haproxy) checks(n *node) map[string]string {
	return map[string]string{
		"process": fmt.Sprintf(`{"process": "haproxy", "arguments": [%q]}`, n.file("haproxy.cfg")),
		"http":    `{"http": {"port": 80, "path": "/healthz"}, "fall": 2}`,
	}
}

func (haproxy) session(address string) session { return httpSession(address) }

// httpSession is an address to which each request opens a new connection.
type httpSession string

func (httpSession) close() {}

func (s httpSession) request(context.Context) (string, error) {
	conn, err := dial(string(s), 80)
	if err != nil {
		return "", err
	}
	defer func() { _ = conn.Close() }()

	_, err = io.WriteString(conn, "GET / HTTP/1.0\r\n\r\n")
	if err := errors.Join(err, conn.SetDeadline(time.Now().Add(responseTimeout))); err != nil {
		return "", err
	}

	response, err := http.ReadResponse(bufio.NewReader(conn), nil)
	if err != nil {
		return "", err
	}
	return response.Header.Get("Server"), response.Body.Close()
}
