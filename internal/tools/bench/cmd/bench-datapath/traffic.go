package main

import (
	"context"
	"errors"
	"io"
	"net"
	"net/netip"
	"time"
)

// Each workload is counted at two sizes. All counts together reuse no client port.
const (
	fewConnections, manyConnections = 200, 3000
	fewRequests, manyRequests       = 1000, 10_000
)

// workload is the traffic of one goroutine that is both client and server, and opens connections as fast as it can.
type workload struct {
	unit         string
	small, large size
	// A connection is closed when it has existed for its lifetime, unless it staysOpen.
	lifetime  time.Duration
	staysOpen bool
	// maxRatio indicates a regression. maxRatioWithCopies replaces it for source NAT with connection sync.
	maxRatio, maxRatioWithCopies float64
}

// size is a number of connections, and of the requests on each.
type size struct{ connections, requests int }

func (s size) units() float64 { return float64(s.connections * s.requests) }

var few, many = size{fewConnections, 1}, size{manyConnections, 1}

var workloads = []workload{
	{unit: "request", small: size{1, fewRequests}, large: size{1, manyRequests}, maxRatio: 1.5, maxRatioWithCopies: 1.2},
	{unit: "connection that stays open", small: few, large: many, staysOpen: true, maxRatio: 2.5, maxRatioWithCopies: 2},
	{unit: "short connection", small: few, large: many, maxRatio: 1.5, maxRatioWithCopies: 1.3},
	{unit: "connection of 0.1 s", small: few, large: many, lifetime: 100 * time.Millisecond, maxRatio: 2, maxRatioWithCopies: 2.5},
}

// link is both ends of a connection.
type link struct {
	client, server net.Conn
	opened         time.Time
}

// links are open connections, oldest first.
type links []link

func (all *links) closeOlderThan(age time.Duration) {
	for len(*all) > 0 && time.Since((*all)[0].opened) >= age {
		_, _ = (*all)[0].client.Close(), (*all)[0].server.Close()
		*all = (*all)[1:]
	}
}

func (all *links) closeAll() { all.closeOlderThan(0) }

// send runs a workload, and leaves its remaining connections in open. It must be called in the client's namespace.
func (p *pair) send(ctx context.Context, w workload, n size, to netip.Addr, open *links) error {
	for range n.connections {
		l, err := p.connect(ctx, to)
		if err != nil {
			return err
		}

		*open = append(*open, l)
		if err := l.exchange(n.requests); err != nil {
			return err
		}

		if !w.staysOpen {
			open.closeOlderThan(w.lifetime)
		}
	}

	if !w.staysOpen {
		open.closeAll()
	}
	return nil
}

// request makes one request to the VIP.
func (p *pair) request(ctx context.Context) error {
	var open links
	defer open.closeAll()
	return p.Client.Do(func() error { return p.send(ctx, workload{}, size{1, 1}, vip(), &open) })
}

func (p *pair) connect(ctx context.Context, to netip.Addr) (link, error) {
	dialer := net.Dialer{Timeout: time.Second}
	client, err := dialer.DialContext(ctx, "tcp4", netip.AddrPortFrom(to, port).String())
	if err != nil {
		return link{}, err
	}

	server, err := p.listener.Accept()
	if err != nil {
		return link{}, errors.Join(err, client.Close())
	}
	return link{client: client, server: server, opened: time.Now()}, nil
}

func (l link) exchange(requests int) error {
	deadline := time.Now().Add(time.Minute)
	err := errors.Join(l.client.SetDeadline(deadline), l.server.SetDeadline(deadline))
	for message := make([]byte, 64); requests > 0 && err == nil; requests-- {
		err = errors.Join(transfer(l.client, l.server, message), transfer(l.server, l.client, message))
	}
	return err
}

func transfer(from, to net.Conn, message []byte) error {
	_, err := from.Write(message)
	if err == nil {
		_, err = io.ReadFull(to, message)
	}
	return err
}
