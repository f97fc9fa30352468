package bgp

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/osrg/gobgp/v4/pkg/packet/bgp"

	"github.com/lvs-director/terraform-provider-lvs/agent/bgp/internal/session"
	"github.com/lvs-director/terraform-provider-lvs/internal/backoff"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
)

const (
	// The pause before a connection attempt doubles from minRetry to maxRetry. The first attempts are quick because FRR
	// resets a first session whose BFD is already up.
	minRetry, maxRetry = 50 * time.Millisecond, 2 * time.Second
	// startupGrace is how long a new neighbor may fail to connect before it is reported as down.
	startupGrace = 4 * time.Second
)

var errDeconfigured error = &session.Notification{Code: bgp.BGP_ERROR_CEASE, Subcode: bgp.BGP_ERROR_SUB_PEER_DECONFIGURED}

// neighbor maintains the BGP and BFD sessions with one router.
//
// Its session begins, is confirming after the OPEN exchange, and is established once the router has acknowledged it. After
// a failure it is down with a reason, and the neighbor connects again until stop. The peer's settings never change: new
// ones need a new neighbor.
type neighbor struct {
	config  session.Config
	network Network
	changed func()
	started time.Time
	cancel  context.CancelCauseFunc
	running sync.WaitGroup
	// newRoutes has a capacity of one.
	newRoutes chan struct{}

	// explained means that the current reason came from a BGP exchange. It outlasts attempts in which the router only
	// closes the connection, as routers do for a while after an error. Only run's goroutine uses it.
	explained bool

	// mu guards the fields below.
	mu     sync.Mutex
	routes session.Routes
	state  Session
	// reset closes the established session.
	reset context.CancelCauseFunc
}

func startNeighbor(c session.Config, routes session.Routes, network Network, changed func()) *neighbor {
	ctx, cancel := context.WithCancelCause(context.Background())
	n := &neighbor{
		config:    c,
		network:   network,
		changed:   changed,
		started:   time.Now(),
		cancel:    cancel,
		newRoutes: make(chan struct{}, 1),
		routes:    routes,
		state:     Session{Begins: true},
	}

	n.startBFD()
	n.running.Go(func() { n.run(ctx) })
	return n
}

// stop closes the sessions. In a graceful restart, the router keeps the routes, and keeps BFD up for as long.
func (n *neighbor) stop(graceful bool) {
	cause, silence := errDeconfigured, time.Duration(0)
	if restart := n.config.Peer.GracefulRestart; graceful && restart > 0 {
		cause, silence = context.Canceled, restart.Std()
	}

	n.cancel(cause)
	n.running.Wait()
	n.network.StopBFD(n.config.Peer.Router(), silence)
}

func (n *neighbor) run(ctx context.Context) {
	retries := backoff.Doubling{First: minRetry, Max: maxRetry}
	for pause := retries.First; ; pause = retries.After(pause) {
		if n.explained {
			pause = maxRetry
		}
		wait(ctx, pause-rand.N(pause/4)) // jitter: RFC 4271 §10

		conn, err := dial(ctx, n.network, n.config.Peer)
		switch {
		case err == nil:
			n.serve(ctx, conn)
		case ctx.Err() != nil:
			return
		default:
			n.explained = false
			n.attemptFailed(whyDialFailed(err, n.config.Peer), false)
		}
	}
}

// serve runs a session until it fails or ctx is done, and closes the connection.
func (n *neighbor) serve(ctx context.Context, conn Conn) {
	n.config.NextHop = localAddress(conn)
	v := n.config.Peer
	s := session.New(conn, n.config)
	terms, err := n.establish(ctx, s, conn)
	if err != nil {
		s.Close(err)
		return
	}
	n.config.Restarting = false
	n.explained = true

	ctx, reset := context.WithCancelCause(ctx)
	defer reset(nil)
	n.mu.Lock()
	n.reset = reset
	n.mu.Unlock()

	// This precedes the routes, so that a trial never overlooks a session that carries traffic.
	before := n.status()
	n.report(Session{Begins: before.Begins, Reason: before.Reason, confirming: true})

	stopWatching := inBackground(ctx, func(ctx context.Context) {
		if !terms.AcceptsFamily {
			n.report(Session{Reason: whyNoFamily(v), rejected: true})
		} else if n.confirm(ctx, conn) {
			n.watchBFD(ctx)
		}
	})
	err = s.Run(ctx, n.currentRoutes, n.newRoutes)
	stopWatching()

	// If the router was dropping this director's packets, that is the cause of whichever timer expired.
	reason := whyEnded(err, v)
	if n.status().unconfirmed {
		reason = whyUnconfirmed(v)
	}
	n.report(Session{Reason: reason, rejected: rejectsOpen(err)})
	s.Close(err)
}

// establish opens a session, and reports why that fails or stalls.
func (n *neighbor) establish(ctx context.Context, s *session.Session, conn Conn) (session.Terms, error) {
	v := n.config.Peer
	stopWatching := inBackground(ctx, func(ctx context.Context) {
		wait(ctx, dialTimeout)
		if ctx.Err() == nil {
			n.attemptFailed(whyStalled(conn.Acknowledged(), v), false)
		}
	})
	terms, err := s.Establish(ctx)
	stopWatching()

	switch notification, notified := errors.AsType[*session.Notification](err); {
	case err == nil:
	case notified && notification.Code == bgp.BGP_ERROR_HOLD_TIMER_EXPIRED:
		n.explained = n.attemptFailed(whyStalled(conn.Acknowledged(), v), false)
	case notified:
		n.explained = n.attemptFailed(whyEnded(err, v), rejectsOpen(err))
	case !n.explained:
		n.attemptFailed(whyClosedEarly(localAddress(conn), v), false)
	}
	return terms, err
}

// attemptFailed reports the neighbor as down, unless it is new and a retry may succeed.
func (n *neighbor) attemptFailed(reason string, rejected bool) (reported bool) {
	if !rejected && n.status().Begins && time.Since(n.started) < startupGrace {
		return false
	}

	n.report(Session{Reason: reason, rejected: rejected})
	return true
}

func (n *neighbor) report(state Session) {
	n.mu.Lock()
	differs := n.state != state
	n.state = state
	n.mu.Unlock()

	if differs {
		n.changed()
	}
}

func (n *neighbor) status() Session {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.state
}

func (n *neighbor) setRoutes(routes session.Routes) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.routes = routes
	goroutine.Wake(n.newRoutes)
}

func (n *neighbor) currentRoutes() session.Routes {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.routes
}

// inBackground runs a job in a goroutine. stop cancels the job and waits for it.
func inBackground(ctx context.Context, job func(context.Context)) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() { job(ctx) })
	return func() {
		cancel()
		running.Wait()
	}
}
