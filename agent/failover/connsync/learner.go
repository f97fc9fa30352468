// Package connsync gives a director the connections that were opened while it was away. The kernel's sync daemons report
// a connection only when a packet passes, so they never deliver an idle one.
//
// Each agent caches the sync records of all open connections. One that starts, or has missed messages, copies a peer's
// cache into its own kernel. docs/decisions/readiness.md has the design.
package connsync

import (
	"context"
	"errors"
	"iter"
	"log/slog"
	"net/netip"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/conntable"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	// reopenInterval is the pause after the sockets could not be opened, or have failed.
	reopenInterval = time.Second
	// overflowMemory is how long a record that did not fit is reported.
	overflowMemory = 15 * time.Minute
	// errorMemory is how long an error of the conntrack table is reported.
	errorMemory = time.Minute
)

// Config is what a Learner needs. All fields but Open are required.
type Config struct {
	// Open joins a sync group. If it is nil, the Learner opens sockets on this host.
	Open func(iface string, group netip.AddrPort) (Network, error)
	// Table has the kernel's connections.
	Table iter.Seq[conntable.Entry]
	// Servers and Remote return ServersOf and RemoteServices for the present configuration. Servers is called for each
	// new connection during a move.
	Servers func() Servers
	Remote  func() []netip.AddrPort
	// Sources returns SourcesOf for the present configuration, and has to be cheap. Conntrack is used only with sources.
	Sources   func() Sources
	Conntrack Conntrack
	// Prepared reports whether the sync daemons run and the real servers are in the IPVS table. The kernel does not
	// count a connection for a server that is added later.
	Prepared func(context.Context) bool
	// Changed is called when the State may have changed. It must not block.
	Changed func()
	Log     *slog.Logger
}

// State is how far a director has caught up. It is zero without connection sync.
type State struct {
	// Learning means that it is looking for peers, or fetching their connections. This state is temporary.
	Learning bool
	// Learned means that it has the connections of a peer.
	Learned bool
	// Alone means that it receives no hellos. keepalived sends none.
	Alone bool
	// PeersBehind means that every known peer lacks connections.
	PeersBehind bool
	// BlockedIn and BlockedOut mean that this host's firewall drops sync messages.
	BlockedIn, BlockedOut bool
	// Behind means that connections have arrived faster than they were copied, and that some may still be missing.
	Behind bool
	// Overflowed means that the cache lacks connections, because there were more than MaxRecords.
	Overflowed bool
	// ConntrackError is why source NAT ports could not be copied within the last minute.
	ConntrackError error
}

// group is the part of the settings that selects the peers.
type group struct {
	iface   string
	address netip.Addr
	port    int
	ttl     int
	syncID  uint8
}

// Learner runs a session while connection sync is configured.
//
// At most one session runs. New settings end it and start another, and one that fails is reopened after reopenInterval.
type Learner struct {
	Config
	changed chan struct{}

	// mu guards the remaining fields. It is taken before the session's lock.
	mu    sync.Mutex
	group group
	// leftPeers is when new settings last ended a session with peers.
	leftPeers time.Time
	// session is nil if none runs for the group. failed means that it could not be opened.
	session *session
	failed  bool
}

// New returns a Learner that does nothing before Run.
func New(c Config) *Learner { return &Learner{Config: c, changed: make(chan struct{}, 1)} }

// Set changes the settings. Nil turns learning off.
func (l *Learner) Set(v *spec.ConnectionSync) {
	var g group
	if v != nil {
		g = group{iface: v.Interface, address: v.Group, port: v.Port, ttl: v.TTL, syncID: uint8(v.SyncID)}
	}

	l.mu.Lock()
	defer l.mu.Unlock()
	if g == l.group {
		return
	}

	if l.session != nil && !l.session.state().Alone {
		l.leftPeers = time.Now()
	}
	l.group = g
	l.session = nil
	l.failed = false
	goroutine.Wake(l.changed)
}

// State returns the current state.
func (l *Learner) State() State {
	l.mu.Lock()
	defer l.mu.Unlock()

	switch {
	case l.session != nil:
		return l.session.state()
	case l.group == group{}:
		return State{}
	}
	return State{Learning: !l.failed, Alone: true}
}

// Run works until the context is done.
func (l *Learner) Run(ctx context.Context) error {
	for ctx.Err() == nil {
		ended, stop := l.start(ctx)
		l.awaitRestart(ctx, ended)
		stop()
	}
	return nil
}

// awaitRestart returns when the settings change, reopenInterval after the session has ended, or when the context is done.
func (l *Learner) awaitRestart(ctx context.Context, ended <-chan struct{}) {
	select {
	case <-ctx.Done():
		return
	case <-l.changed:
		return
	case <-ended:
	}

	select {
	case <-ctx.Done():
	case <-l.changed:
	case <-time.After(reopenInterval):
	}
}

// start begins a session for the current group, if there is one. ended is closed if it fails.
func (l *Learner) start(ctx context.Context) (ended <-chan struct{}, stop func()) {
	l.mu.Lock()
	select {
	case <-l.changed:
		// The new session already has this change.
	default:
	}
	g := l.group
	l.mu.Unlock()

	if g == (group{}) {
		return nil, func() {}
	}

	ctx, cancel := context.WithCancel(ctx)
	done := make(chan struct{})
	go func() {
		defer close(done)
		n, err := l.open(g)
		if err == nil {
			s := newSession(l.Config, n, g.syncID)
			l.setSession(g, s)
			err = errors.Join(s.run(ctx), n.Close())
		}

		if ctx.Err() != nil {
			return
		}
		firstFailure := l.setSession(g, nil)
		if firstFailure {
			l.Log.Warn("cannot exchange connections with other directors; trying again", "interface", g.iface, "error", err)
		}
	}()

	return done, func() {
		cancel()
		<-done
	}
}

func (l *Learner) open(g group) (Network, error) {
	if l.Open != nil {
		return l.Open(g.iface, netip.AddrPortFrom(g.address, uint16(g.port)))
	}
	return openSockets(g)
}

// setSession records the session of a group, or nil for a failure. It reports whether that is a change.
func (l *Learner) setSession(g group, s *session) (changed bool) {
	defer l.Changed()
	l.mu.Lock()
	defer l.mu.Unlock()
	if g != l.group {
		return false
	}

	failed := s == nil
	changed = l.failed != failed
	l.session = s
	l.failed = failed
	return changed
}
