package connsync

import (
	"bytes"
	"context"
	"errors"
	"maps"
	"math/rand/v2"
	"net/netip"
	"sync"
	"syscall"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
)

const (
	helloInterval = time.Second
	// Discovery is the maximum time to discover a running peer.
	Discovery = 5 * helloInterval / 2
	// blockedAfter is how long hellos have to be dropped before that is reported.
	blockedAfter = 3 * helloInterval / 2
	// expireEvery is the number of hellos between two sweeps of the cache.
	expireEvery = 15
	maxPeers    = 64
	// window is the number of chunks per request. A socket's default buffer holds about 90.
	window = 32
)

// Arrival is how a message was seen.
type Arrival int

const (
	// Received came from another host, and has passed the firewall.
	Received Arrival = iota
	// OnWire came from another host, and may yet be dropped.
	OnWire
	// Sent left this host.
	Sent

	// The remaining ones come from the relay, without a message.

	// Resumed means that a partner's stream has opened. What that partner has sent before is lost.
	Resumed
	// Ended means that an open stream has ended.
	Ended
	// Skipped means that this host was too slow for some messages of a stream.
	Skipped
	// Unfed means that the backup daemon has not got a message that was Received.
	Unfed
)

// Network connects this host's sync daemons and its agent with those of other hosts.
type Network interface {
	// Listen calls handle for each message, from several goroutines, until the context is done.
	Listen(ctx context.Context, handle func([]byte, Arrival)) error
	// Send sends a message to the other hosts, and does not retain it. It returns errInterfaceGone if the network has to be
	// opened again.
	Send(message []byte) error
	// Feed gives up to window messages to this host's backup daemon, and returns when that has read them.
	Feed(ctx context.Context, messages [][]byte) error
	// WatchOpenings reports each TCP connection that this host begins to forward before the context is done.
	WatchOpenings(ctx context.Context, servers Servers, report func(Opening)) error
	// DropStrays makes this host drop, for some time, the packets to these services that IPVS does not know.
	DropStrays(services []netip.AddrPort, lasts time.Duration) error
	// HoldStrays keeps a copy of such packets.
	HoldStrays(services []netip.AddrPort) (HeldStrays, error)
	// Load reads the state of the sockets.
	Load() (Load, error)
	Close() error
}

var errInterfaceGone = errors.New("the interface is gone")

// session is the exchange with the other agents on one network.
//
// It first seeds its cache from the kernel's table, and then feeds the kernel the records that arrived early. After that,
// it fetches a peer's cache whenever that peer's hellos show a gap. It counts as learning while any of these is pending.
type session struct {
	Config
	network Network
	// relay is the network if sync is derived, and otherwise nil.
	relay    *relay
	services *services
	syncID   uint8
	id       peerID
	began    time.Time
	// due wakes the goroutine that learns, and chunks has the responses for it.
	due    chan struct{}
	chunks chan control
	// tookOver wakes watchInherited.
	tookOver chan struct{}

	// mu guards the remaining fields, and the contents of the cache and the peers.
	mu       sync.Mutex
	cache    *cache
	peers    map[peerID]*peer
	sequence uint32
	// greeted is when the last hello was sent out of turn, and heard when the last one of any peer arrived.
	greeted, heard time.Time
	// unheardFor counts this director's hellos since then, which leaves out its own pauses.
	unheardFor int
	// resumed is when a partner's stream last opened.
	resumed time.Duration
	// streamEnded means that no hello has arrived since a stream has ended.
	streamEnded bool
	seeded      bool
	// early has the connections that were reported before the kernel was prepared for them. It is nil once it has them.
	early map[key]struct{}
	// learned is set once this director has the connections of a peer.
	learned bool
	// incoming and outgoing are the hellos that the firewall has dropped in a row.
	incoming, outgoing drops
	move               moveState
	takeover           takeover
	translations       translations
	requests           requests
	overload           overload
	restores           restores
	templates          templates
}

// drops is a series of dropped hellos. A pause of Discovery ends the series.
type drops struct{ first, last time.Time }

func (d *drops) add() {
	if time.Since(d.last) >= Discovery {
		d.first = time.Now()
	}
	d.last = time.Now()
}

func (d *drops) persist() bool {
	return time.Since(d.last) < Discovery && d.last.Sub(d.first) >= blockedAfter
}

// peer is another agent's session. It is alive while its hellos arrive, and due for a transfer while closed is less than
// gaps. It is forgotten once it is neither.
type peer struct {
	lastHello time.Time
	sequence  uint32
	// behindSince is when its hellos began to report missing connections, or zero.
	behindSince time.Time
	// gaps counts the times that this director may have missed the peer's connections, and closed those it has made up for.
	gaps, closed int
	// unanswered counts the requests before a transfer begins, so that giving way does not prolong the wait.
	unanswered int
	// retry is when to repeat a transfer that has failed, or zero.
	retry time.Time
}

func newSession(c Config, n Network, syncID uint8, services *services) *session {
	s := &session{
		services:     services,
		restores:     restores{wake: make(chan struct{}, 1)},
		templates:    templates{reassigned: map[key]struct{}{}, wake: make(chan struct{}, 1)},
		Config:       c,
		network:      n,
		syncID:       syncID,
		id:           peerID(rand.Uint64()),
		began:        time.Now(),
		due:          make(chan struct{}, 1),
		chunks:       make(chan control, 2*window),
		tookOver:     make(chan struct{}, 1),
		cache:        newCache(MaxRecords),
		peers:        map[peerID]*peer{},
		early:        map[key]struct{}{},
		move:         moveState{begun: make(chan struct{}, 1)},
		takeover:     takeover{asked: make(chan struct{}, 1), wake: make(chan struct{}, 1)},
		requests:     requests{wake: make(chan struct{}, 1)},
		translations: translations{waiting: newQueue(), copying: newQueue(), wake: make(chan struct{}, 1)},
	}
	s.cache.beginLearning()

	// The backup daemon may have dropped messages long ago. Without this reading, those cause one needless recovery.
	s.overload.load, _ = n.Load()
	return s
}

func (s *session) isDerived() bool { return s.relay != nil }

func (s *session) now() time.Duration { return time.Since(s.began) }

// run returns when the context is done or the network fails.
func (s *session) run(ctx context.Context) error {
	var tasks sync.WaitGroup
	defer tasks.Wait()
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)

	// The tasks stop in order. The last repeats of assist depend on what the kernels report, so the listener outlives it.
	// The listener queues translations, so they are copied last.
	listening, stopListening := context.WithCancel(context.WithoutCancel(ctx))
	copying, stopCopying := context.WithCancel(context.WithoutCancel(ctx))
	tasks.Go(func() {
		defer stopCopying()
		fail(s.network.Listen(listening, s.handle))
	})
	tasks.Go(func() { s.serveRequests(listening) })
	tasks.Go(func() { s.copyTranslations(copying) })

	wasPrepared := s.Prepared(ctx)
	s.seed(ctx)
	tasks.Go(func() {
		s.awaitPrepared(ctx)

		// The kernel has reported none of the connections that began after the seed and before its daemon ran.
		if !wasPrepared {
			s.schedule(func(r *restores) { r.reseed = true })
		}
		s.learn(ctx)
	})
	tasks.Go(func() { s.restoreServers(ctx) })
	tasks.Go(func() { s.replaceTemplates(ctx) })
	tasks.Go(func() { s.watchInherited(ctx) })
	tasks.Go(func() { s.offerHandshakes(ctx) })
	tasks.Go(func() { s.adoptHandshakes(ctx) })
	tasks.Go(func() { s.awaitReturns(ctx) })
	tasks.Go(func() {
		defer stopListening()
		s.assist(ctx)
	})

	for {
		next := s.nextTick(helloInterval)
		if err := s.tick(); errors.Is(err, errInterfaceGone) {
			return err
		}
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-time.After(time.Until(next)):
		}
	}
}

// nextTick returns a time up to a period from now, at which the agent wakes for its other jobs too.
func (s *session) nextTick(period time.Duration) time.Time {
	next := time.Now().Add(period)
	if s.LastTick != nil {
		return s.LastTick(next, period)
	}
	return next
}

func (s *session) tick() error {
	s.mu.Lock()
	defer s.mu.Unlock()

	s.sequence++
	s.unheardFor++
	if s.sequence%expireEvery == 0 {
		s.cache.expire(s.now())
		maps.DeleteFunc(s.peers, func(_ peerID, p *peer) bool { return !p.isAlive() && !p.isDue() })
	}
	if !s.isLearning() && s.overload.recovering == 0 && !s.takeover.isRecent() {
		s.cache.endLearning()
	}

	s.watchOverload()
	s.announceMove()
	s.announceTakeover()
	err := s.sendHello()
	if errors.Is(err, syscall.EPERM) {
		s.outgoing.add()
	}
	return err
}

// sendHello announces this director and whether it lacks connections. The caller must hold s.mu.
func (s *session) sendHello() error {
	c := control{kind: hello, from: s.id, first: s.sequence, next: uint32(len(s.cache.index))}

	// An overload may last, and derived sync must not block a move.
	isOverloaded := s.overload.behind() != 0 && !s.isDerived()
	if s.isLearning() || s.incoming.persist() || isOverloaded {
		c.kind = helloBehind
	}
	return s.network.Send(c.encode(s.syncID))
}

// handle processes a message. One from another host is seen twice: on the wire, and again if the firewall accepts it.
func (s *session) handle(message []byte, how Arrival) {
	s.mu.Lock()
	defer s.mu.Unlock()

	switch how {
	case Resumed:
		s.resumed = s.now()
		for _, p := range s.peers {
			p.retry = s.began // its next hello starts a transfer
		}
		return
	case Ended:
		s.streamEnded = true
		return
	case Skipped:
		s.fallBehind(receiving)
		return
	case Unfed:
		s.fallBehind(backupDaemon)
		return
	}

	s.overload.messages++
	c, isControl := parseControl(message, s.syncID)
	if !isControl {
		if how != OnWire {
			s.handleRecords(message, how)
		}
		return
	}

	switch {
	case c.from == s.id:
		return
	case how == OnWire && c.isHello():
		// The hello counts as dropped until it is received.
		s.incoming.add()
	case how == Received:
		s.handleControl(c)
	}
}

// handleRecords caches the records of a message in the kernel's format. The caller must hold s.mu.
func (s *session) handleRecords(message []byte, how Arrival) {
	records := kernelRecords(message, s.syncID)
	if how == Sent {
		s.noteSent(records, len(message))
	}

	now := s.now()
	isEarly := s.early != nil && how == Received
	for r := range records {
		if how == Received && s.cache.reassigns(r, now) {
			s.templates.add(r)
		}
		s.cache.observe(r, how, now)
		if isEarly && len(s.early) < MaxRecords {
			s.early[r.key()] = struct{}{}
		}
	}
}

// handleControl processes another agent's message. The caller must hold s.mu.
func (s *session) handleControl(c control) {
	switch {
	case c.isHello():
		s.incoming = drops{}
		s.handleHello(c)
	case c.kind == plannedMove:
		s.noteMove()
	case c.kind == translated:
		s.noteTranslated(c)
	case c.kind == portsMissing:
		s.fallBehind(receiving)
	case c.kind == serversEnded:
		s.noteEnded(c)
	case c.kind == tookOver:
		s.noteSuccessor()
	case c.kind == handshakes:
		s.noteHandshakes(c)
	case c.to != s.id || s.peers[c.from] == nil:
		// Requests and chunks count only if a known peer addresses them to this director.
	case c.kind == request:
		s.requests.add(c)
	default:
		c.records = bytes.Clone(c.records)
		select {
		case s.chunks <- c:
		default:
			// A dropped chunk is requested again.
		}
	}
}

// handleHello handles a hello. A new peer, or one whose hellos were lost, may have connections that this director lacks.
func (s *session) handleHello(c control) {
	p := s.peers[c.from]
	gap := p == nil || p.lostHellos(c.first) || p.needsRetry()

	if p == nil {
		if len(s.peers) >= maxPeers {
			return
		}
		p = &peer{}
		s.peers[c.from] = p
	}
	p.lastHello, s.heard, s.unheardFor = time.Now(), time.Now(), 0
	s.streamEnded = false
	p.sequence = c.first
	if c.kind != helloBehind {
		p.behindSince = time.Time{}
	} else if p.behindSince.IsZero() {
		p.behindSince = time.Now()
	}
	if !gap {
		return
	}

	p.retry = time.Time{}
	if peerIsEmpty := c.next == 0; peerIsEmpty {
		s.learned = true
	} else {
		s.noteGap(p)
	}

	// Send a hello out of turn, so that the peer need not wait for the next one.
	if s.seeded && time.Since(s.greeted) >= helloInterval/10 {
		s.greeted = time.Now()
		_ = s.sendHello() // tick reports failures
	}
	s.Changed()
}

// noteGap schedules a transfer of a peer's connections. The caller must hold s.mu.
func (s *session) noteGap(p *peer) {
	p.gaps++
	s.cache.beginLearning()
	goroutine.Wake(s.due)
}

func (p *peer) isAlive() bool { return time.Since(p.lastHello) < Discovery }

func (p *peer) isDue() bool { return p.closed < p.gaps }

// lostHellos reports whether more than one hello is missing before the one with this sequence number.
func (p *peer) lostHellos(sequence uint32) bool { return sequence-p.sequence > 2 }

func (p *peer) needsRetry() bool { return !p.retry.IsZero() && !time.Now().Before(p.retry) }

// isLearning returns State.Learning. The caller must hold s.mu.
func (s *session) isLearning() bool {
	for _, p := range s.peers {
		if p.isDue() {
			return true
		}
	}

	searchingForPeers := len(s.peers) == 0 && s.now() < Discovery
	return !s.seeded || len(s.early) > 0 || searchingForPeers
}

func (s *session) state() State {
	s.mu.Lock()
	defer s.mu.Unlock()

	state := State{
		Learning:   s.isLearning(),
		Learned:    s.learned,
		Alone:      true,
		BlockedIn:  s.incoming.persist(),
		BlockedOut: s.outgoing.persist(),
		Behind:     s.overload.behind() != 0,
		Overflowed: s.cache.overflowed > 0 && s.now()-s.cache.overflowed < overflowMemory,
	}
	if time.Since(s.translations.failed) < errorMemory {
		state.ConntrackError = s.translations.failure
	}

	caughtUp := false
	for _, p := range s.peers {
		if p.isAlive() {
			state.Alone = false
			hasWaitedEnough := s.isDerived() && time.Since(p.behindSince) >= maxLearningWait
			caughtUp = caughtUp || p.behindSince.IsZero() || hasWaitedEnough
		}
	}
	state.PeersBehind = !state.Alone && !caughtUp

	// The partners' snapshots show whether a peer is worth waiting for.
	if s.isDerived() {
		state.Derived, state.Age, state.Learning = true, s.now(), state.Learning && !state.Alone
		hadPeers := !s.heard.IsZero() && s.unheardFor < int(streamWait/helloInterval)
		state.JustLostPeers = hadPeers && (state.Alone || s.streamEnded)
	}
	return state
}
