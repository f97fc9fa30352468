package main

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/http/httputil"
	"path/filepath"
	"sync/atomic"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

// director is an agent with its data plane in memory, and a proxy that counts the requests to it.
type director struct {
	// socket is the path of the API socket.
	socket   string
	requests atomic.Int64

	agent   *bench.MemoryAgent
	counter *http.Server
}

// startDirector starts an agent in its own directory, and waits until it responds.
func startDirector(ctx context.Context, program, dir string) (*director, error) {
	agent, err := bench.StartMemoryAgent(ctx, program, dir)
	if err != nil {
		return nil, err
	}
	d := &director{socket: filepath.Join(dir, "counted"), agent: agent}
	return d, d.countRequests(agent.Socket)
}

// countRequests starts a proxy on the director's socket, which counts the requests and passes them to the agent.
func (d *director) countRequests(agentSocket string) error {
	listener, err := net.Listen("unix", d.socket)
	if err != nil {
		return err
	}
	var dialer net.Dialer
	forward := &httputil.ReverseProxy{
		Rewrite: func(r *httputil.ProxyRequest) {
			d.requests.Add(1)
			r.Out.URL.Scheme, r.Out.URL.Host = "http", "agent"
		},
		Transport: &http.Transport{DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return dialer.DialContext(ctx, "unix", agentSocket)
		}},
	}
	d.counter = &http.Server{Handler: forward, ReadHeaderTimeout: time.Minute}
	go func() { _ = d.counter.Serve(listener) }() // runs until stop
	return nil
}

func (d *director) stop() error { return errors.Join(d.agent.Stop(), d.counter.Close()) }
