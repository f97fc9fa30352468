package model

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/model/edit"
)

// The load on each service.
const (
	connectInterval  = 200 * time.Millisecond
	requestInterval  = 600 * time.Millisecond
	planningInterval = time.Second // added to both intervals until the first change begins, to save CPU
	reuseInterval    = 5 * time.Second
	youngAge         = time.Second
	busyConnections  = 2
	idleConnections  = 4
)

// How long a site retransmits a SYN and a request.
const (
	connectTimeout = 3 * time.Second
	requestTimeout = 7 * time.Second
)

// usage is how the client uses a connection.
type usage string

const (
	fresh  usage = "new"    // opened during an apply, for one request
	reused usage = "reused" // like fresh, from the port of a connection that IPVS still remembers
	busy   usage = "busy"   // opened before an apply, with requests throughout
	young  usage = "young"  // opened during an apply, with a second request before the kernel has synced it
	idle   usage = "idle"   // opened before an apply, and silent until it has finished
)

// loss is a failed request.
type loss struct {
	service string // the label
	usage   usage
	at      time.Duration // when the request was sent, from the start of the watch
	err     error
	server  string // of an open connection
}

// traffic is the result of a watch.
type traffic struct {
	losses []loss
	// splits has the times at which several directors had held a VIP for longer than a handover takes.
	splits []time.Duration
	// leaks has the times at which a rejected client was served.
	leaks []time.Duration

	// Only a MoveSite has the rest.
	terms     []term
	demotions []demotion
	// sessions exist only while the configuration promises a drain, whose times follow.
	sessions                                  []session
	drainTimeout, takeoverTime, detectionTime time.Duration
	// remains is what drains have left behind.
	remains error
}

// watch is the client's traffic during one change.
type watch struct {
	runner      *runner
	start       time.Time
	changing    chan struct{}
	beginChange func() // closes changing
	done        chan struct{}
	running     sync.WaitGroup
	// closed has the endpoints that reject edit.Stranger throughout the change.
	closed []netip.AddrPort

	mu sync.Mutex
	traffic
	requests int
	// lastServed and lastLost are about new connections to the edited service.
	lastServed, lastLost time.Duration
}

// newPort returns a source port that IPVS has forgotten.
func (r *runner) newPort() uint16 { return uint16(2000 + r.ports.Add(1)%60000) }

// request sends one request on a new connection.
func (r *runner) request(to netip.AddrPort) error {
	c, err := r.site.Connect(r.newPort(), to)
	if err == nil {
		c.Close()
	}
	return err
}

// startWatch starts the traffic. During the change, a service may respond at its address and port in either
// configuration. Open connections have to survive if lasting still has their endpoint and server.
func (r *runner) startWatch(ctx context.Context, before, after, lasting edit.Config) *watch {
	w := &watch{runner: r, start: time.Now(), changing: make(chan struct{}), done: make(chan struct{}), lastLost: -1}
	w.beginChange = sync.OnceFunc(func() { close(w.changing) })
	targets := map[string][]netip.AddrPort{}
	for label, s := range before.Targets() {
		next, stays := after.Targets()[label]
		kept := lasting.Targets()[label]
		kept.Servers = slices.DeleteFunc(kept.Servers, func(server edit.Server) bool {
			return !slices.ContainsFunc(s.Servers, func(old edit.Server) bool { return old.Address == server.Address })
		})
		endpoints := slices.Compact([]netip.AddrPort{s.Endpoint, cmp.Or(next.Endpoint, s.Endpoint)})
		if label == edit.EditedService && before.RejectsStranger() && after.RejectsStranger() && lasting.RejectsStranger() {
			w.closed = endpoints
		}
		for _, u := range slices.Concat(slices.Repeat([]usage{busy}, busyConnections), slices.Repeat([]usage{idle}, idleConnections)) {
			var c Connection
			if stays {
				c = w.open(label, fresh, r.newPort(), endpoints)
			} else {
				c, _ = r.site.Connect(r.newPort(), s.Endpoint) // an earlier attempt may have removed the service
			}
			if c == nil {
				break
			}
			w.running.Go(func() { w.hold(c, u, kept) })
		}
		if stays {
			targets[label] = endpoints
			w.running.Go(func() { w.keepReusing(label, endpoints) })
			w.running.Go(func() { w.keepOneYoung(endpoints, kept) })
			w.running.Go(func() { w.countHolders(s.Endpoint.Addr()) })
		}
	}
	w.running.Go(func() { w.keepConnecting(targets) })
	w.watchMoves(ctx, before, after)
	return w
}

func (w *watch) now() time.Duration { return time.Since(w.start) }

// stop sends a last request on each open connection and waits for all responses.
func (w *watch) stop(ctx context.Context) traffic {
	close(w.done)
	w.running.Wait()
	w.remains = w.runner.awaitCleanup(ctx)
	w.runner.report.Requests += w.requests
	slices.SortFunc(w.losses, func(a, b loss) int { return cmp.Compare(a.at, b.at) })
	return w.traffic
}

// pause waits, and reports whether the watch continues.
func (w *watch) pause(d time.Duration) bool { return w.pauseUnless(nil, d) }

func (w *watch) pauseUnless(wake <-chan struct{}, d time.Duration) bool {
	select {
	case <-w.changing:
	default:
		select {
		case <-w.done:
		case <-w.changing:
		case <-time.After(planningInterval):
		}
	}
	select {
	case <-w.done:
		return false
	case <-wake:
		time.Sleep(time.Microsecond) // past the other changes of this instant
	case <-time.After(d):
	}
	return true
}

func (w *watch) keepConnecting(targets map[string][]netip.AddrPort) {
	for w.pauseUnless(w.runner.site.Changes(), connectInterval) {
		if w.closed != nil {
			w.running.Go(w.tryAsStranger)
		}
		port := w.runner.newPort()
		for service, endpoints := range targets {
			w.running.Go(func() {
				if c := w.open(service, fresh, port, endpoints); c != nil {
					c.Close()
				}
			})
		}
	}
}

// keepReusing connects from each source port twice, as the clients behind a busy NAT gateway do.
func (w *watch) keepReusing(service string, endpoints []netip.AddrPort) {
	for {
		port := w.runner.newPort()
		first := w.open(service, fresh, port, endpoints)
		if first != nil {
			first.Close()
		}
		if !w.pause(reuseInterval) {
			return
		}
		if first == nil {
			continue
		}
		if c := w.open(service, reused, port, endpoints); c != nil {
			c.Close()
		}
	}
}

func (w *watch) countHolders(vip netip.Addr) {
	for single := w.now(); w.pause(requestInterval); {
		// A read that fails here also fails the next comparison.
		if holders, _ := w.runner.holders(vip); len(holders) < 2 {
			single = w.now()
		} else if w.now()-single > requestInterval+time.Second+w.runner.site.Slack() {
			w.mu.Lock()
			w.splits = append(w.splits, w.now())
			w.mu.Unlock()
		}
	}
}

// open returns a connection that has had a response, or records the loss and returns nil.
func (w *watch) open(service string, u usage, port uint16, endpoints []netip.AddrPort) (c Connection) {
	w.record(loss{service: service, usage: u}, func() (err error) {
		c, err = w.runner.site.Connect(port, endpoints...)
		return err
	})
	return c
}

// lasts reports whether a service still has the endpoint and the server of a connection.
func (w *watch) lasts(c Connection, s edit.Service) bool {
	endpoint, server := c.Peers()
	return endpoint == s.Endpoint && (w.runner.topology.ServesLocally() ||
		slices.ContainsFunc(s.Servers, func(s edit.Server) bool { return ServerName(s.Address.Addr()) == server }))
}

// use sends a request on an open connection, and reports whether it succeeded.
func (w *watch) use(c Connection, u usage, service string) bool {
	_, server := c.Peers()
	return w.record(loss{service: service, usage: u, server: server}, func() error {
		if err := c.Request(); err != nil {
			return fmt.Errorf("to %s: %w", server, err)
		}
		return nil
	})
}

func (w *watch) keepOneYoung(endpoints []netip.AddrPort, s edit.Service) {
	for more := true; more; {
		c := w.open(s.Label, fresh, w.runner.newPort(), endpoints)
		if more = w.pause(youngAge); c == nil {
			continue
		}
		if w.lasts(c, s) {
			w.use(c, young, s.Label)
		}
		c.Close()
	}
}

func (w *watch) hold(c Connection, u usage, s edit.Service) {
	defer c.Close()
	if !w.lasts(c, s) {
		<-w.done // the drain has a connection to wait for, and may cut it
		return
	}
	if u == idle {
		<-w.done
	}
	for more := true; more; {
		more = w.pause(requestInterval)
		more = w.use(c, u, s.Label) && more
	}
}

// record runs a request and reports whether it succeeded.
func (w *watch) record(l loss, request func() error) bool {
	l.at = w.now()
	l.err = request()
	w.mu.Lock()
	defer w.mu.Unlock()
	w.requests++
	last := &w.lastServed
	if l.err != nil {
		w.losses, last = append(w.losses, l), &w.lastLost
	}
	if l.usage == fresh && l.service == edit.EditedService {
		*last = w.now()
	}
	return l.err == nil
}

// outcomesSince reports whether any new connection to the edited service has been served since then, and whether
// any was lost or at risk from a split brain.
func (w *watch) outcomesSince(then time.Duration) (served, lost bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.lastServed >= then, w.lastLost >= then || len(w.splits) > 0 && w.splits[len(w.splits)-1] >= then
}
