package main

import (
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
)

const (
	port = ":8080"
	// pause is the time between two attempts of the client, and attemptTimeout the limit of each.
	pause, attemptTimeout = 2 * time.Millisecond, 200 * time.Millisecond
)

// serve sends the name of the process to each client.
func serve(ctx context.Context) error {
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", port)
	if err != nil {
		return err
	}
	context.AfterFunc(ctx, func() { _ = listener.Close() })
	for {
		conn, err := listener.Accept()
		if err != nil {
			return err
		}
		_, _ = io.WriteString(conn, os.Args[0]) // the client tries again
		_ = conn.Close()
	}
}

// failOver starts the server on D1, kills it once it has the VIP, and returns the time until D2's server responds there.
func (p *pair) failOver(ctx context.Context) (_ time.Duration, err error) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	if p.server, err = p.startServer(ctx, p.D1, p.wrapper); err != nil {
		return 0, err
	}
	defer func() { _, _ = p.server.Process.Kill(), p.server.Wait() }()
	if err := p.waitForResponse(ctx, p.D1, 100*time.Millisecond); err != nil {
		return 0, err
	}
	time.Sleep(2*time.Second + rand.N(time.Second)) // any point between two adverts
	killed := time.Now()
	if err := p.server.Process.Kill(); err != nil {
		return 0, err
	}
	err = p.waitForResponse(ctx, p.D2, pause)
	return time.Since(killed), err
}

func (p *pair) waitForResponse(ctx context.Context, from *director.Director, pause time.Duration) error {
	for !strings.HasSuffix(p.request(ctx), p.processName(from)) {
		if ctx.Err() != nil {
			return fmt.Errorf("no response from %s: %w", from.Host.Name(), context.Cause(ctx))
		}
		time.Sleep(pause)
	}
	return nil
}

// request returns the response on the VIP, or "".
func (p *pair) request(ctx context.Context) string {
	ctx, cancel := context.WithTimeout(ctx, attemptTimeout)
	defer cancel()
	conn, err := p.Client.DialContext(ctx, "tcp", vip+port)
	if err != nil {
		return ""
	}
	defer func() { _ = conn.Close() }()
	_ = conn.SetDeadline(time.Now().Add(attemptTimeout))
	response, _ := io.ReadAll(conn)
	return string(response)
}
