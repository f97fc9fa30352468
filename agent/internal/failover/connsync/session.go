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
)

// Network is the sync group on one interface.
type Network interface {
	// Listen calls handle for each message, from several goroutines, until the context is done.
	Listen(ctx context.Context, handle func([]byte, Arrival)) error
	// Send sends a message to the other hosts. It returns errInterfaceGone if the network has to be opened again.
	Send(message []byte) error
	// Feed gives up to window messages to this host's backup daemon, and returns when that has read them.
	Feed(ctx context.Context, messages [][]byte) error
	// WatchOpenings reports each TCP connection that this host begins to forward before the context is done.
	WatchOpenings(ctx context.Context, servers Servers, report func(Opening)) error
	// DropStrays makes this host drop, for some time, the packets to these services that IPVS does not know.
	DropStrays(services []netip.AddrPort, lasts time.Duration) error
	Close() error
}

var errInterfaceGone = errors.New("the interface is gone")

// session is the exchange with the other agents on one network.
type session struct {
	Config
	network Network
	syncID  uint8
	id      peerID
	began   time.Time
	// due wakes the goroutine that learns, and chunks has the responses for it.
	due    chan struct{}
	chunks chan control

	mu       sync.Mutex
	cache    *cache
	peers    map[peerID]*peer
	sequence uint32
	// greeted is when the last hello was sent out of turn.
	greeted time.Time
	seeded  bool
	// early has the connections that were reported before the kernel was prepared for them. It is nil once it has them.
	early map[key]struct{}
	// learned is set once this director has the connections of a peer.
	learned bool
	// incoming and outgoing are the hellos that the firewall has dropped in a row.
	incoming, outgoing drops
	handover           handoverState
	translations       translationQueue
}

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

type peer struct {
	lastHello time.Time
	sequence  uint32
	behind    bool
	// gaps counts the times that this director may have missed the peer's connections, and closed those it has made up for.
	gaps, closed int
	// retry is when to repeat a transfer that has failed, or zero.
	retry time.Time
}

func newSession(c Config, n Network, syncID uint8) *session {
	s := &session{
		Config: c, network: n, syncID: syncID, id: peerID(rand.Uint64()), began: time.Now(),
		due: make(chan struct{}, 1), chunks: make(chan control, 2*window), cache: newCache(MaxRecords), peers: map[peerID]*peer{},
		early: map[key]struct{}{}, handover: handoverState{begun: make(chan struct{}, 1)},
		translations: translationQueue{wake: make(chan struct{}, 1)},
	}
	s.cache.beginLearning()
	return s
}

func (s *session) now() time.Duration { return time.Since(s.began) }

// run returns when the context is done or the network fails.
func (s *session) run(ctx context.Context) error {
	var tasks sync.WaitGroup
	defer tasks.Wait()
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	listening, stopListening := context.WithCancel(context.WithoutCancel(ctx))
	copying, stopCopying := context.WithCancel(context.WithoutCancel(ctx))
	tasks.Go(func() {
		defer stopCopying()
		fail(s.network.Listen(listening, func(message []byte, how Arrival) { s.handle(listening, message, how) }))
	})
	tasks.Go(func() { s.copyTranslations(copying) })
	s.seed(ctx)
	tasks.Go(func() { s.learn(ctx) })
	tasks.Go(func() {
		defer stopListening() // the last repeats depend on what the kernels report
		s.assist(ctx)
	})
	tick := time.NewTicker(helloInterval)
	defer tick.Stop()
	for {
		if err := s.tick(); errors.Is(err, errInterfaceGone) {
			return err
		}
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-tick.C:
		}
	}
}

func (s *session) tick() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.sequence++; s.sequence%expireEvery == 0 {
		s.cache.expire(s.now())
		maps.DeleteFunc(s.peers, func(_ peerID, p *peer) bool { return !p.isAlive() && !p.isDue() })
	}
	if !s.isLearning() {
		s.cache.endLearning()
	}
	s.announceHandover()
	err := s.sendHello()
	if errors.Is(err, syscall.EPERM) {
		s.outgoing.add()
	}
	return err
}

// sendHello needs mu.
func (s *session) sendHello() error {
	c := control{kind: hello, from: s.id, first: s.sequence, next: uint32(len(s.cache.index))}
	if s.isLearning() || s.incoming.persist() {
		c.kind = helloBehind
	}
	return s.network.Send(c.encode(s.syncID))
}

func (s *session) handle(ctx context.Context, message []byte, how Arrival) {
	s.mu.Lock()
	defer s.mu.Unlock()
	c, isControl := parseControl(message, s.syncID)
	switch {
	case !isControl && how != OnWire:
		now, sources := s.now(), s.Sources()
		for r := range kernelRecords(message, s.syncID) {
			if how == Sent {
				s.noteSent(r, sources)
			}
			if s.cache.observe(r, now); s.early != nil && how == Received && len(s.early) < MaxRecords {
				s.early[r.key()] = struct{}{}
			}
		}
	case !isControl, c.from == s.id:
	case c.isHello() && how == OnWire:
		s.incoming.add() // until it is received
	case how != Received:
	case c.isHello():
		s.incoming = drops{}
		s.handleHello(c)
	case c.kind == handover:
		s.noteHandover()
	case c.kind == translated:
		s.noteTranslated(c)
	case c.to != s.id || s.peers[c.from] == nil:
	case c.kind == request:
		s.respond(ctx, c)
	default:
		c.records = bytes.Clone(c.records)
		select {
		case s.chunks <- c:
		default: // it is requested again
		}
	}
}

// handleHello handles a hello. A new peer, or one whose hellos were lost, may have connections that this director lacks.
func (s *session) handleHello(c control) {
	p := s.peers[c.from]
	const tolerated = 2
	gap := p == nil || c.first-p.sequence > tolerated || !p.retry.IsZero() && time.Now().After(p.retry)
	if p == nil {
		if len(s.peers) >= maxPeers {
			return
		}
		p = &peer{}
		s.peers[c.from] = p
	}
	p.lastHello, p.sequence, p.behind = time.Now(), c.first, c.kind == helloBehind
	if !gap {
		return
	}
	if p.retry = (time.Time{}); c.next == 0 {
		s.learned = true
	} else {
		s.noteGap(p)
	}
	if s.seeded && time.Since(s.greeted) >= helloInterval/10 { // the peer need not wait for the next one
		s.greeted = time.Now()
		_ = s.sendHello() // tick reports failures
	}
	s.Changed()
}

// noteGap has the connections of a peer fetched. It needs mu.
func (s *session) noteGap(p *peer) {
	p.gaps++
	s.cache.beginLearning()
	select {
	case s.due <- struct{}{}:
	default:
	}
}

func (s *session) respond(ctx context.Context, c control) {
	for i := 1; i <= window && c.first != endOfCache; i++ {
		response := control{kind: chunk, from: s.id, to: c.from, first: c.first}
		if response.records, response.next = s.cache.read(c.first, s.now()); i == window || response.next == endOfCache {
			response.kind = lastChunk
		}
		var err error
		if response.sourcePorts, err = s.sourcePorts(ctx, response.records); err != nil {
			s.translations.failure, s.translations.failed = err, time.Now()
		}
		if s.network.Send(response.encode(s.syncID)) != nil {
			return // the peer retries
		}
		c.first = response.next
	}
}

func (p *peer) isAlive() bool { return time.Since(p.lastHello) < Discovery }

func (p *peer) isDue() bool { return p.closed < p.gaps }

// isLearning needs mu.
func (s *session) isLearning() bool {
	for _, p := range s.peers {
		if p.isDue() {
			return true
		}
	}
	return !s.seeded || len(s.early) > 0 || len(s.peers) == 0 && s.now() < Discovery
}

func (s *session) state() State {
	s.mu.Lock()
	defer s.mu.Unlock()
	state := State{
		Learning: s.isLearning(), Learned: s.learned, Alone: true, BlockedIn: s.incoming.persist(), BlockedOut: s.outgoing.persist(),
		Overflowed: s.cache.overflowed > 0 && s.now()-s.cache.overflowed < overflowMemory,
	}
	if time.Since(s.translations.failed) < errorMemory {
		state.ConntrackError = s.translations.failure
	}
	caughtUp := false
	for _, p := range s.peers {
		state.Alone, caughtUp = state.Alone && !p.isAlive(), caughtUp || p.isAlive() && !p.behind
	}
	state.PeersBehind = !state.Alone && !caughtUp
	return state
}
