package main

import (
	"context"
	"errors"
	"io"
	"net"
	"net/netip"
	"runtime"
	"time"
)

// workload is traffic of one goroutine that is both client and server, so the guest is never idle.
type workload struct {
	unit                  string
	connections, requests int
}

func workloads() []workload {
	return []workload{
		{unit: "connection with one request", connections: 1000, requests: 1},
		{unit: "request and response packet", connections: 1, requests: 4000},
	}
}

// count returns the instructions per unit that the directors add.
func (p *pair) count(ctx context.Context, w workload) (float64, error) {
	direct, err1 := p.time(ctx, w, serverAddress())
	balanced, err2 := p.time(ctx, w, vip())
	return float64(balanced-direct) / float64(w.connections*w.requests), errors.Join(err1, err2)
}

func (p *pair) time(ctx context.Context, w workload, to netip.Addr) (took time.Duration, err error) {
	runtime.GC()
	err = p.Client.Do(func() (err error) {
		began := time.Now()
		for i := 0; i < w.connections && err == nil; i++ {
			err = p.connect(ctx, to, w.requests)
		}
		took = time.Since(began)
		return err
	})
	return took, err
}

// connect makes requests on one connection. It must be called in the client's namespace.
func (p *pair) connect(ctx context.Context, to netip.Addr, requests int) (err error) {
	dialer := net.Dialer{Timeout: time.Second}
	client, err := dialer.DialContext(ctx, "tcp4", netip.AddrPortFrom(to, port).String())
	if err != nil {
		return err
	}
	server, err := p.listener.Accept()
	if err != nil {
		return errors.Join(err, client.Close())
	}
	deadline := time.Now().Add(time.Minute)
	err = errors.Join(client.SetDeadline(deadline), server.SetDeadline(deadline))
	for message := make([]byte, 64); requests > 0 && err == nil; requests-- {
		err = errors.Join(transfer(client, server, message), transfer(server, client, message))
	}
	return errors.Join(err, client.Close(), server.Close())
}

func transfer(from, to net.Conn, message []byte) error {
	_, err := from.Write(message)
	if err == nil {
		_, err = io.ReadFull(to, message)
	}
	return err
}
