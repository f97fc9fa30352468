package connsync

import (
	"context"
	"log/slog"
	"math/rand/v2"
	"net/netip"
	"slices"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/conntable"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const testSyncID = 7

func entry(n int, state string) conntable.Entry {
	return conntable.Entry{
		Protocol: "TCP", State: state, Expires: 15 * time.Minute,
		Client:  netip.AddrPortFrom(netip.AddrFrom4([4]byte{198, 18, byte(n >> 8), byte(n)}), 50000),
		Virtual: netip.MustParseAddrPort("192.0.2.100:80"), Server: netip.MustParseAddrPort("192.0.2.21:80"),
	}
}

func routed(_ byte, _, server netip.AddrPort) (Destination, bool) {
	return Destination{Server: server, Method: spec.DirectRouting}, true
}

func recordIn(state string, n int) record {
	e := entry(n, state)
	return recordOf(e, Destination{Server: e.Server, Method: spec.DirectRouting})
}

func open(n int) record   { return recordIn("ESTABLISHED", n) }
func closed(n int) record { return recordIn("FIN_WAIT", n) }

// lan connects hosts, and loses a share of the agents' messages.
type lan struct {
	mu    sync.Mutex
	hosts []*host
	loss  float64
	dice  *rand.Rand
	// booting means that the backup daemons do not run yet.
	booting bool
	// derived makes new hosts apply the rules of derived sync.
	derived bool
}

// host is a director whose kernel keeps the last record of each connection.
type host struct {
	*session
	lan       *lan
	inbox     chan func(handle func([]byte, Arrival))
	stop      func()
	elected   chan struct{}
	conntrack fakeConntrack
	// The lan's mutex guards the rest.
	kernel                       map[key]record
	table                        []conntable.Entry
	unplugged, dropsIn, dropsOut bool
	beforeFeed                   func()
	watcher                      func(Opening)
	load                         Load
	overflowing                  stages
	silentUntil                  time.Time
	released                     int
}

func (l *lan) start(t *testing.T, table ...conntable.Entry) *host {
	h := &host{lan: l, inbox: make(chan func(func([]byte, Arrival)), 4096), kernel: map[key]record{}, table: table}
	h.conntrack.sources = map[netip.AddrPort]netip.AddrPort{}
	h.session = newSession(Config{
		Sources: func() Sources { return translating }, Conntrack: &h.conntrack,
		Table: h.entries, Prepared: h.prepared, Changed: func() {}, Log: slog.New(slog.DiscardHandler),
		Servers: func() Servers { return routed }, Remote: func() []netip.AddrPort { return nil },
	}, h, testSyncID, newServices())
	h.elected = make(chan struct{})
	h.takeover.elected = h.elected
	if l.derived {
		h.relay = &relay{}
	}
	l.locked(func() { l.hosts = append(l.hosts, h) })
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { _ = h.run(ctx) })
	h.stop = func() {
		cancel()
		running.Wait()
	}
	t.Cleanup(h.stop)
	return h
}

func (h *host) entries(yield func(conntable.Entry) bool) {
	var table []conntable.Entry
	h.lan.locked(func() { table = h.table })
	slices.Values(table)(yield)
}

func (h *host) prepared(context.Context) (yes bool) {
	h.lan.locked(func() { yes = !h.lan.booting })
	return yes
}

func (l *lan) locked(f func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	f()
}

func (h *host) Listen(ctx context.Context, handle func([]byte, Arrival)) error {
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case deliver := <-h.inbox:
			deliver(handle)
		}
	}
}

func (h *host) Send(message []byte) error {
	message = slices.Clone(message) // the caller reuses its buffer
	h.lan.mu.Lock()
	defer h.lan.mu.Unlock()
	if h.dropsOut {
		return syscall.EPERM
	}
	for _, to := range h.lan.hosts {
		how := []Arrival{OnWire, Received}
		switch {
		case to == h && h.drops(capturing, &h.load.Sent, message):
			continue
		case to == h:
			how = []Arrival{Sent}
		case h.unplugged || to.unplugged || h.lan.loss > 0 && h.lan.dice.Float64() < h.lan.loss:
			continue
		case to.dropsIn:
			how = how[:1]
		case !h.lan.booting && !to.drops(backupDaemon, &to.load.Daemon, message):
			to.program(message)
		}
		if to != h && to.drops(receiving, &to.load.Received, message) {
			continue
		}
		to.inbox <- func(handle func([]byte, Arrival)) {
			for _, one := range how {
				// A socket reuses its buffer.
				buffer := slices.Clone(message)
				handle(buffer, one)
				clear(buffer)
			}
		}
	}
	return nil
}

func (h *host) program(message []byte) {
	for r := range kernelRecords(message, testSyncID) {
		h.kernel[r.key()] = r
	}
}

func (h *host) Feed(_ context.Context, messages [][]byte) error {
	var before func()
	h.lan.locked(func() { before, h.beforeFeed = h.beforeFeed, nil })
	if before != nil {
		before()
	}
	h.lan.locked(func() {
		for _, m := range messages {
			h.program(m)
		}
	})
	return nil
}

func (*host) Close() error { return nil }

// report sends records as the kernel's master daemon does.
func (h *host) report(records ...record) {
	for _, m := range kernelMessages(records, testSyncID) {
		_ = h.Send(m)
	}
}

func (h *host) wantOpen(t *testing.T, want int) {
	t.Helper()
	if state := h.state(); state.Learning || !state.Learned {
		t.Errorf("the state is %+v", state)
	}
	got := 0
	h.lan.locked(func() {
		for _, r := range h.kernel {
			if r.isOpen() {
				got++
			}
		}
	})
	if got != want {
		t.Errorf("the kernel has %d open connections, want %d", got, want)
	}
}

// serving returns a director that has reported n connections.
func serving(t *testing.T, n int) *host {
	h := (&lan{dice: rand.New(rand.NewPCG(1, 2))}).start(t)
	var records []record
	for i := range n {
		records = append(records, open(i))
	}
	h.report(records...)
	time.Sleep(time.Minute)
	return h
}

func TestJoinerLearnsEveryOpenConnectionDespiteLoss(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		d2 := serving(t, 5000)
		d2.report(closed(0))
		d2.lan.locked(func() { d2.lan.loss = 0.05 })
		d1 := d2.lan.start(t)
		if !d1.state().Learning {
			t.Error("it is not learning at first")
		}
		time.Sleep(20 * time.Second)
		d2.lan.locked(func() { d2.lan.loss = 0 })
		time.Sleep(5 * time.Second)
		d1.wantOpen(t, 4999)
		d1.lan.locked(func() {
			if left := d1.kernel[open(1).key()].timeout(); left > 14*time.Minute || left < 13*time.Minute {
				t.Errorf("a connection that was idle for a minute has %s left", left)
			}
		})
	})
}

func TestJoinerLearnsWhatWasReportedBeforeItsDaemonRan(t *testing.T) {
	t.Parallel()
	for _, before := range []int{0, 10} {
		synctest.Test(t, func(t *testing.T) {
			d2 := serving(t, before)
			d2.lan.locked(func() { d2.lan.booting = true })
			d1 := d2.lan.start(t)
			time.Sleep(Discovery)
			d2.report(open(100), open(101), closed(101))
			if time.Sleep(Discovery); !d1.state().Learning {
				t.Error("it is done before its kernel has the connection")
			}
			d2.lan.locked(func() { d2.lan.booting = false })
			time.Sleep(time.Second)
			d1.wantOpen(t, before+1)
		})
	}
}

func TestReplayNeverReopensAConnection(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		d2 := serving(t, 2000)
		d3 := d2.lan.start(t)
		time.Sleep(time.Minute)
		d1 := d2.lan.start(t, entry(5, "TIME_WAIT"))
		d1.lan.locked(func() {
			// One connection closes while its record is on the way to the kernel, and one before it is fetched. No peer is
			// notified.
			d1.beforeFeed = func() {
				for _, m := range kernelMessages([]record{closed(0), closed(1999)}, testSyncID) {
					d1.lan.locked(func() { d1.program(m) })
					d1.handle(m, Received)
				}
			}
		})
		time.Sleep(time.Second)
		d1.wantOpen(t, 1997)
		d3.wantOpen(t, 2000)
	})
}

func TestDirectorThatWasCutOffCatchesUp(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		d2 := serving(t, 1)
		d1 := d2.lan.start(t)
		time.Sleep(time.Minute)
		d1.lan.locked(func() { d1.unplugged = true })
		d2.report(open(1))
		if time.Sleep(4 * time.Second); !d1.state().Alone {
			t.Error("it still hears its peer")
		}
		d1.lan.locked(func() { d1.unplugged = false })
		time.Sleep(2 * time.Second)
		d1.wantOpen(t, 2)
	})
}

func TestConnectionsFromBeforeTheAgentStartedAreReplayed(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		l := &lan{}
		d1 := l.start(t)
		time.Sleep(time.Minute)
		l.start(t, entry(0, "ESTABLISHED"), entry(1, "TIME_WAIT"))
		time.Sleep(time.Second)
		d1.wantOpen(t, 1)
	})
}

func TestConnectionThatBeginsBeforeTheDaemonRunsIsSynced(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		l := &lan{booting: true}
		active, backup := l.start(t), l.start(t)
		time.Sleep(2 * helloInterval)

		unreported := entry(0, "ESTABLISHED")
		unreported.Local = true
		l.locked(func() { active.table, l.booting = []conntable.Entry{unreported}, false })

		time.Sleep(2 * helloInterval)
		backup.wantOpen(t, 1)
	})
}

func TestFirewallIsReportedAndNoWaitIsEndless(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		d2 := serving(t, 1)
		d2.lan.locked(func() { d2.dropsIn = true })
		d1 := d2.lan.start(t)
		time.Sleep(10 * time.Second)
		if one, two := d1.state(), d2.state(); one != (State{PeersBehind: true}) || two != (State{Alone: true, BlockedIn: true}) {
			t.Errorf("d1 has %+v, and d2 %+v", one, two)
		}
		d2.lan.locked(func() { d2.dropsIn = false })
		time.Sleep(retryInterval)
		d1.wantOpen(t, 1)
		d2.lan.locked(func() { d2.dropsOut = true })
		if time.Sleep(5 * time.Second); !d2.state().BlockedOut || d2.state().BlockedIn {
			t.Errorf("d2 has %+v", d2.state())
		}
	})
}

func TestCacheIsBoundedAndKeepsRoomForTCP(t *testing.T) {
	t.Parallel()
	c := newCache(10)
	for i := range 20 {
		flow := entry(i, "UDP")
		flow.Protocol, flow.Expires = "UDP", time.Minute
		c.observe(recordOf(flow, Destination{Server: flow.Server}), Sent, time.Second)
	}
	for i := range 20 {
		c.observe(open(i), Sent, time.Second)
	}
	if len(c.slots) != 10 || c.flows != 5 || c.overflowed == 0 {
		t.Errorf("%d records, %d flows, overflow at %s", len(c.slots), c.flows, c.overflowed)
	}
	c.expire(2 * time.Minute)
	if c.observe(open(19), Sent, 2*time.Minute); len(c.slots) != 10 || len(c.index) != 6 || c.flows != 0 {
		t.Errorf("after the flows expired: %d slots, %d records, %d flows", len(c.slots), len(c.index), c.flows)
	}
}

func TestCacheIsBoundedInBytes(t *testing.T) {
	t.Parallel()
	const limit = 100
	c := newCache(limit)
	held := func() (size int) {
		for _, s := range c.slots {
			size += cap(s.record)
		}
		for _, r := range c.overtaken {
			size += len(r)
		}
		return size
	}

	// Each round replaces small records by large ones, and closes them.
	c.beginLearning()
	for round := range 5 {
		for i := round * limit; i < (round+1)*limit; i++ {
			c.replay(open(i), time.Second)
			c.observe(append(open(i), make([]byte, 900)...), Received, time.Second)
		}
		if held() > 3*limit*bytesPerRecord || c.overflowed == 0 {
			t.Fatalf("round %d: it holds %d bytes, and has overflowed at %s", round, held(), c.overflowed)
		}
		for i := round * limit; i < (round+1)*limit; i++ {
			c.observe(closed(i), Received, time.Second)
		}
	}

	if c.observe(open(0), Sent, time.Second); len(c.index) != 1 || c.size != len(open(0)) {
		t.Errorf("afterward, it has %d records of %d bytes", len(c.index), c.size)
	}
}

func TestDamagedMessagesYieldOnlyWholeRecords(t *testing.T) {
	t.Parallel()
	dice := rand.New(rand.NewPCG(3, 4))
	for range 20000 {
		m := kernelMessages([]record{open(1), closed(2), open(3)}, testSyncID)[0]
		m[dice.IntN(len(m))] = byte(dice.IntN(256))
		c := newCache(10)
		for r := range recordsIn(m[messageHeader : messageHeader+dice.IntN(len(m)-messageHeader+1)]) {
			c.observe(r, Sent, 0)
		}
		records, _ := c.read(0, 0)
		for r := range recordsIn(records) {
			records = records[len(r):]
		}
		if len(records) > 0 {
			t.Fatalf("the cache of %x cannot be replayed", m)
		}
	}
}

func TestFragmentsAreReassembled(t *testing.T) {
	t.Parallel()
	ipv4 := func(offset, more byte, payload string) []byte {
		return append([]byte{0x45, 0, 0, 20 + byte(len(payload)), 0, 0, more << 5, offset / 8, 1, syscall.IPPROTO_UDP, 19: 0}, payload...)
	}
	ipv6 := func(offset, more byte, payload string) []byte {
		return append([]byte{0x60, 6: syscall.IPPROTO_FRAGMENT, 40: syscall.IPPROTO_UDP, 43: offset | more, 47: 0}, payload...)
	}
	for _, packet := range []func(offset, more byte, payload string) []byte{ipv4, ipv6} {
		var r reassembly
		var got []string
		for _, p := range [][]byte{packet(0, 1, "lost end"), packet(0, 1, "12345678"), packet(0, 0, "whole"), packet(8, 0, "9"), packet(16, 0, "no start")} {
			if d := r.add(p); d != nil {
				got = append(got, string(d))
			}
		}
		if !slices.Equal(got, []string{"whole", "123456789"}) {
			t.Errorf("got %q", got)
		}
	}
}

// As in a rolling upgrade: the joiner discovers an agent that is replaced before it responds.
func TestJoinerDoesNotWaitForAReplacedPeer(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		l := &lan{booting: true}
		old := l.start(t, entry(0, "ESTABLISHED"))
		joiner := l.start(t)
		time.Sleep(2 * helloInterval)

		old.stop()
		l.locked(func() { l.booting = false })
		time.Sleep(2 * requestTimeout)
		l.start(t, entry(0, "ESTABLISHED"))

		time.Sleep(2 * helloInterval)
		l.locked(func() {
			if len(joiner.kernel) != 1 {
				t.Errorf("the kernel has %d connections, want that of the new agent", len(joiner.kernel))
			}
		})

		time.Sleep(2 * requestAttempts * requestTimeout)
		joiner.wantOpen(t, 1)
	})
}
