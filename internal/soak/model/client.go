package model

import (
	"fmt"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/soak/edit"
)

// The load on each service.
const (
	connectInterval  = 200 * time.Millisecond
	requestInterval  = 600 * time.Millisecond
	planningInterval = time.Second // added to both intervals until the first change begins, to save CPU
	busyConnections  = 2
	idleConnections  = 4
)

// usage is how the client uses a connection.
type usage string

const (
	fresh usage = "new"  // opened during an apply, for one request
	busy  usage = "busy" // opened before an apply, with requests throughout
	idle  usage = "idle" // opened before an apply, and silent until it has finished
)

// loss is a failed request.
type loss struct {
	service string // the label
	usage   usage
	at      time.Duration // when the request was sent, from the start of the watch
	err     error
}

// watch is the client's traffic during one change.
type watch struct {
	dialer      dialer
	start       time.Time
	changing    chan struct{}
	beginChange func() // closes changing
	done        chan struct{}
	running     sync.WaitGroup

	mu       sync.Mutex
	requests int
	losses   []loss
}

// startWatch starts traffic to the TCP services. During the change, a service may respond at its address and port in either
// configuration. Open connections have to survive if lasting still has their endpoint and server.
func startWatch(d dialer, before, after, lasting edit.Config) *watch {
	w := &watch{dialer: d, start: time.Now(), changing: make(chan struct{}), done: make(chan struct{})}
	w.beginChange = sync.OnceFunc(func() { close(w.changing) })
	for _, s := range tcpServices(before) {
		endpoints := []netip.AddrPort{s.Endpoint}
		if moved := tcpServices(after)[s.Label].Endpoint; moved != s.Endpoint {
			endpoints = append(endpoints, moved)
		}
		kept := tcpServices(lasting)[s.Label]
		kept.Servers = slices.DeleteFunc(kept.Servers, func(server edit.Server) bool {
			return !slices.ContainsFunc(s.Servers, func(old edit.Server) bool { return old.Address == server.Address })
		})
		for _, u := range slices.Concat(slices.Repeat([]usage{busy}, busyConnections), slices.Repeat([]usage{idle}, idleConnections)) {
			c := w.open(s.Label, endpoints)
			if c == nil {
				break
			}
			w.running.Go(func() { w.hold(c, u, kept) })
		}
		w.running.Go(func() { w.keepConnecting(s.Label, endpoints) })
	}
	return w
}

func tcpServices(c edit.Config) map[string]edit.Service {
	services := map[string]edit.Service{}
	for _, s := range c.Services() {
		if s.Protocol == "tcp" {
			services[s.Label] = s
		}
	}
	return services
}

// stop sends a last request on each open connection and waits for all responses.
func (w *watch) stop() (requests int, losses []loss) {
	close(w.done)
	w.running.Wait()
	slices.SortFunc(w.losses, func(a, b loss) int { return int(a.at - b.at) })
	return w.requests, w.losses
}

// pause waits, and reports whether the watch continues.
func (w *watch) pause(d time.Duration) bool {
	select {
	case <-w.done:
	case <-w.changing:
	case <-time.After(planningInterval):
	}
	select {
	case <-w.done:
		return false
	case <-time.After(d):
		return true
	}
}

func (w *watch) keepConnecting(service string, endpoints []netip.AddrPort) {
	for w.pause(connectInterval) {
		w.running.Go(func() {
			if c := w.open(service, endpoints); c != nil {
				c.close()
			}
		})
	}
}

// open returns a connection that has had a response, or records the loss and returns nil.
func (w *watch) open(service string, endpoints []netip.AddrPort) (c *connection) {
	w.record(service, fresh, func() (err error) {
		c, err = w.dialer.open(endpoints...)
		return err
	})
	return c
}

func (w *watch) hold(c *connection, u usage, s edit.Service) {
	defer c.close()
	stays := func(server edit.Server) bool { return serverName(server.Address.Addr()) == c.server }
	if c.endpoint != s.Endpoint || !slices.ContainsFunc(s.Servers, stays) {
		<-w.done // the drain has a connection to wait for, and may cut it
		return
	}
	if u == idle {
		<-w.done
	}
	for more := true; more; {
		more = w.pause(requestInterval)
		more = w.record(s.Label, u, func() error {
			if err := c.request(); err != nil {
				return fmt.Errorf("to %s: %w", c.server, err)
			}
			return nil
		}) && more
	}
}

// record runs a request and reports whether it succeeded.
func (w *watch) record(service string, u usage, request func() error) bool {
	at := time.Since(w.start)
	err := request()
	w.mu.Lock()
	defer w.mu.Unlock()
	w.requests++
	if err != nil {
		w.losses = append(w.losses, loss{service, u, at, err})
	}
	return err == nil
}
