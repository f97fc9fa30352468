// Package connsync lets connections survive a failover. The kernel's sync daemons report a connection only when a packet
// passes, so they never deliver an idle one.
//
// Each agent caches the sync records of all open connections. One that starts, or has missed messages, copies a peer's
// cache into its own kernel. The messages take one of two Networks: the kernel's multicast if connection sync is configured
// (sockets.go), and otherwise the agents' API (relay.go). docs/decisions/connection-sync.md has the design.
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

// Host opens the Networks.
type Host interface {
	// OpenMulticast joins a sync group.
	OpenMulticast(iface string, group netip.AddrPort, ttl int) (Network, error)
	// OpenLoopback connects to ipvs.LoopbackDaemons: Listen gets the master's messages, and Send reaches the backup.
	OpenLoopback() (Network, error)
}

// Sockets is the Host that the agent runs on.
type Sockets struct{}

// OpenMulticast implements Host.
func (Sockets) OpenMulticast(iface string, address netip.AddrPort, ttl int) (Network, error) {
	return openSockets(group{iface: iface, address: address.Addr(), port: int(address.Port()), ttl: ttl})
}

// OpenLoopback implements Host.
func (Sockets) OpenLoopback() (Network, error) { return openLoopback() }

// Config is what a Learner needs. All fields but LastTick are required.
type Config struct {
	Host
	Partners Partners
	// Daemons reports whether the kernel's daemons run for derived sync, or why they cannot. Both are zero before the first attempt.
	Daemons func() (running bool, obstacle string)
	// Gone returns those of some real servers whose host is dead. alone means that no other director sends hellos.
	Gone func(ctx context.Context, servers []spec.ServerKey, alone bool) []spec.ServerKey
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
	// LastTick rounds a time down to a multiple of a period, at which the agent's other periodic jobs run. It may be nil.
	LastTick func(t time.Time, period time.Duration) time.Time
	// Changed is called when the State may have changed. It must not block.
	Changed func()
	Log     *slog.Logger
}

// State is how far a director has caught up. It is zero without connection sync.
type State struct {
	// Derived means that the messages take the API. That is no reason to reject a move.
	Derived bool
	// Age is how long derived sync has run.
	Age time.Duration
	// Learning means that it is looking for peers, or fetching their connections. This state is temporary.
	Learning bool
	// Learned means that it has the connections of a peer.
	Learned bool
	// Alone means that it receives no hellos. keepalived sends none.
	Alone bool
	// JustLostPeers means that derived sync has got no hello since a stream has ended, or is Alone. It lasts a few seconds, not
	// counting a pause of this director.
	JustLostPeers bool
	// PeersBehind means that every known peer lacks connections.
	PeersBehind bool
	// BlockedIn and BlockedOut mean that this host's firewall drops sync messages.
	BlockedIn, BlockedOut bool
	// Behind means that connections have arrived faster than they were copied, and that some may still be missing.
	Behind bool
	// Overflowed means that the cache lacks connections, because there were more than MaxRecords, or too large ones.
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

// Learner runs a session while connection sync is configured or derived.
//
// At most one session runs. New settings end it and start another, and one that fails is reopened after reopenInterval.
type Learner struct {
	Config
	changed, elected chan struct{}
	services         *services
	links            *links

	// mu guards the remaining fields. It is taken before the session's lock.
	mu sync.Mutex
	// configured is the group of the settings, or zero. group is that, or else derivedGroup, or zero.
	configured, group group
	// daemonsRan means that the daemons have run since derived sync has needed them.
	daemonsRan bool
	// leftPeers is when new settings last ended a session with peers.
	leftPeers time.Time
	// session is nil if none runs for the group. failure is why it could not be opened, or has ended.
	session *session
	failure error
}

// New returns a Learner that does nothing before Run.
func New(c Config) *Learner {
	return &Learner{
		Config: c, changed: make(chan struct{}, 1), elected: make(chan struct{}, 1),
		services: newServices(), links: newLinks(c.Partners, c.Changed),
	}
}

// Set changes the configured sync, which may be nil.
func (l *Learner) Set(v *spec.ConnectionSync) {
	var g group
	if v != nil {
		g = group{iface: v.Interface, address: v.Group, port: v.Port, ttl: v.TTL, syncID: uint8(v.SyncID)}
	}

	l.mu.Lock()
	l.configured = g
	l.mu.Unlock()
	l.selectGroup()
}

// selectGroup replaces the session if another group applies now.
func (l *Learner) selectGroup() {
	l.mu.Lock()
	defer l.mu.Unlock()

	g, needsDaemons := l.configured, l.NeedsDaemons()
	running, obstacle := l.Daemons()
	l.daemonsRan = needsDaemons && (l.daemonsRan || running)

	// The session does not wait for the daemons, so that a preemption waits for the session.
	if g == (group{}) && needsDaemons && obstacle == "" {
		g = derivedGroup()
	}
	if g == l.group {
		return
	}

	if !needsDaemons {
		l.links.keepOnly(nil)
	}
	if l.session != nil && !l.session.state().Alone {
		l.leftPeers = time.Now()
	}
	l.group = g
	l.session = nil
	l.failure = nil
	goroutine.Wake(l.changed)
}

func (l *Learner) currentSession() *session {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.session
}

// State returns the current state.
func (l *Learner) State() State {
	l.mu.Lock()
	defer l.mu.Unlock()

	switch {
	case l.session != nil:
		return l.session.state()
	case l.group == group{}, l.group == derivedGroup() && l.failure != nil:
		return State{}
	case l.group == derivedGroup():
		return State{Derived: true, Alone: true}
	}
	return State{Learning: l.failure == nil, Alone: true}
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
		s, err := l.open(g)
		if err == nil {
			s.takeover.elected = l.elected
			l.setSession(g, s, nil)
			err = errors.Join(s.run(ctx), s.network.Close())
		}

		if ctx.Err() != nil {
			return
		}
		firstFailure := l.setSession(g, nil, err)
		if firstFailure {
			l.Log.Warn("cannot exchange connections with other directors; trying again", "interface", g.iface, "error", err)
		}
	}()

	return done, func() {
		cancel()
		<-done
	}
}

func (l *Learner) open(g group) (*session, error) {
	if g != derivedGroup() {
		n, err := l.OpenMulticast(g.iface, netip.AddrPortFrom(g.address, uint16(g.port)), g.ttl)
		if err != nil {
			return nil, err
		}
		return newSession(l.Config, n, g.syncID, l.services), nil
	}

	r, err := l.openRelay()
	if err != nil {
		return nil, err
	}
	s := newSession(l.Config, r, g.syncID, l.services)
	s.relay = r
	return s, nil
}

// setSession records the session of a group, or its failure. It reports whether that is a change.
func (l *Learner) setSession(g group, s *session, failure error) (changed bool) {
	defer l.Changed()
	l.mu.Lock()
	defer l.mu.Unlock()
	if g != l.group {
		return false
	}

	changed = (l.failure == nil) != (failure == nil)
	l.session, l.failure = s, failure
	return changed
}
