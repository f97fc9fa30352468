package main

import (
	"context"
	"errors"
	"io"
	"net"
	"net/netip"
	"time"
)

// connections is the size of a workload. All workloads together reuse no client port.
const connections = 2000

// workload is the traffic of one goroutine that is both client and server, and opens connections as fast as it can.
type workload struct {
	unit                  string
	connections, requests int
	// A connection is closed when it has existed for its lifetime, unless it staysOpen.
	lifetime  time.Duration
	staysOpen bool
	// maxRatio indicates a regression. maxRatioWithCopies replaces it for source NAT with connection sync.
	maxRatio, maxRatioWithCopies float64
}

var workloads = []workload{
	{unit: "request", connections: 1, requests: 2000, maxRatio: 1.5, maxRatioWithCopies: 1.2},
	{unit: "connection that stays open", connections: connections, requests: 1, staysOpen: true, maxRatio: 2.5, maxRatioWithCopies: 2},
	{unit: "short connection", connections: connections, requests: 1, maxRatio: 1.5, maxRatioWithCopies: 1.3},
	{unit: "connection of 0.1 s", connections: connections, requests: 1, lifetime: 100 * time.Millisecond, maxRatio: 2, maxRatioWithCopies: 2.5},
}

// rounds returns the number of counts whose median is used. Requests on one connection give the agent no work to defer, so
// a median omits only its unrelated periodic jobs.
func (w workload) rounds() int {
	if w.connections == 1 {
		return 3
	}
	return 1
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
func (p *pair) send(ctx context.Context, w workload, to netip.Addr, open *links) error {
	for range w.connections {
		l, err := p.connect(ctx, to)
		if err != nil {
			return err
		}

		*open = append(*open, l)
		if err := l.exchange(w.requests); err != nil {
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
	return p.Client.Do(func() error { return p.send(ctx, workload{connections: 1, requests: 1}, vip(), &open) })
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
