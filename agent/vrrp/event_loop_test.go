package vrrp

import (
	"bytes"
	"fmt"
	"log/slog"
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/election"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/packet"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/realtime"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// crowd returns a loop with active routers whose next adverts are due after the given times, and another connection to
// their network.
func crowd(t *testing.T, interval time.Duration, due ...time.Duration) (l *eventLoop, other Conn) {
	t.Helper()
	network := NewMemoryNetwork()
	conns := [2]Conn{}
	for i := range conns {
		c, err := network.Open("eth0", 2, spec.IPv4)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() {
			if err := c.Close(); err != nil {
				t.Error(err)
			}
		})
		conns[i] = c
	}
	l, err := newEventLoop(
		kernelScheduler,
		reconcilerOn(newKernel()),
		newLogQueue(make(chan logEntry, 1000)),
		&realtime.Histogram{},
	)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := l.Close(); err != nil {
			t.Error(err)
		}
	})
	log := slog.New(slog.DiscardHandler)
	p := newPort(interfaceFamily{"eth0", spec.IPv4}, 2, conns[0], log)
	l.ports = []*port{p}
	l.now = kernelScheduler.Now()
	for i, d := range due {
		v := spec.VRRPInstance{
			VirtualRouterID:       i + 1,
			Interface:             "eth0",
			Priority:              100,
			AdvertisementInterval: spec.Duration(interval),
			VirtualAddresses:      []netip.Prefix{netip.MustParsePrefix("192.0.2.100/24")},
		}
		r := newTestRouter(fmt.Sprint(i), v)
		r.machine, r.transport, r.addresses = activeAt(interval, l.now+d), transportOf(v), addrs(v.VirtualAddresses)
		r.port, p.routers[r.vrid] = p, r
		p.listeners[r.vrid].Store(
			&listener{router: r, own: r.machine.Parameters(), transport: r.transport, addresses: r.addresses,
				listenerState: &listenerState{limit: rateLimit{}}},
		)
		l.routers = append(l.routers, r)
	}
	return l, conns[1]
}

// activeAt returns an active state machine whose next advert is due at that time.
func activeAt(interval, due time.Duration) *election.Machine {
	m := election.NewMachine(election.Parameters{
		Version:  packet.Version3,
		Primary:  netip.MustParseAddr("192.0.2.11"),
		Priority: 100,
		Interval: interval,
		Preempt:  true,
	})
	start := due - interval - own(100).ActiveDownInterval(interval)
	m.Step(start, election.Startup{})
	m.Step(due-interval, election.Timer{})
	return m
}

// receivedBy returns the VRIDs of the adverts that wait on the connection.
func receivedBy(t *testing.T, c Conn) (vrids []uint8) {
	t.Helper()
	buf := make([]byte, 2048)
	for {
		n, err := c.Receive(buf)
		if err != nil {
			t.Fatal(err)
		}
		if n == 0 {
			return vrids
		}
		vrids = append(vrids, buf[packet.IPv4HeaderLen+1])
	}
}

func TestEventLoop_55_SendsAdvertsThatAreNearlyDueTogether(t *testing.T) {
	t.Parallel()
	const interval = 16 * time.Second // so that an advert may be up to one second early
	l, listener := crowd(t, interval, -ms, 900*ms, 5*time.Second)
	late, _ := l.routers[1].machine.Deadline()
	l.runOnce()
	if got := receivedBy(t, listener); !bytes.Equal(got, []byte{1, 2}) {
		t.Errorf("sent for %v, want the one that is due, and the one that nearly is", got)
	}
	if next, _ := l.routers[1].machine.Deadline(); next != late+interval {
		t.Errorf("the early one's next is due in %s after this one was, want %s", next-late, interval)
	}
	if got := l.lateness.Snapshot(); got.Count != 2 {
		t.Errorf("lateness of %d adverts was counted, want 2", got.Count)
	}
}

func TestEventLoop_55_SendsNoSingleAdvertEarly(t *testing.T) {
	t.Parallel()
	l, listener := crowd(t, 16*time.Second, 500*ms, 900*ms)
	l.runOnce()
	if got := receivedBy(t, listener); len(got) > 0 {
		t.Errorf("sent for %v", got)
	}
}

func TestEventLoop_MovesAdvertsForwardIntoBatches(t *testing.T) {
	// Not parallel: AllocsPerRun measures the whole process.
	const interval = time.Hour
	due := make([]time.Duration, batchSize+2)
	for i := range due {
		due[i] = time.Duration(40-i) * time.Minute
	}
	l, _ := crowd(t, interval, due...)
	want := append(slices.Repeat(due[batchSize-1:batchSize], batchSize), due[batchSize+1], due[batchSize+1])

	// Another interval, a backup and an overdue advert keep their times.
	l.routers[0].machine, want[0] = activeAt(2*interval, l.now+due[0]), due[0]
	backup := election.NewMachine(l.routers[1].machine.Parameters())
	backup.Step(l.now, election.Startup{})
	l.routers[1].machine, want[1] = backup, own(100).ActiveDownInterval(interval)
	l.routers[2].machine, want[2] = activeAt(interval, l.now-ms), -ms

	for range 2 {
		l.prepareSleep()
		for i, r := range l.routers {
			if got, _ := r.machine.Deadline(); got-l.now != want[i] {
				t.Errorf("router %d is due in %s, want %s", i, got-l.now, want[i])
			}
		}
	}
	if n := testing.AllocsPerRun(10, func() { alignPhases(l.routers, l.now) }); n > 0 {
		t.Errorf("%v allocations", n)
	}
}

// Otherwise two routers would be active.
func TestEventLoop_47_BackupDoesNotTakeOverEarly(t *testing.T) {
	t.Parallel()
	const interval = 16 * time.Second
	l, listener := crowd(t, interval, -ms, 0)
	backup := election.NewMachine(
		election.Parameters{Primary: netip.MustParseAddr("192.0.2.11"), Priority: 100, Interval: interval, Preempt: true},
	)
	backup.Step(l.now-own(100).ActiveDownInterval(interval)+900*ms, election.Startup{})
	l.routers[1].machine = backup
	l.runOnce()
	if got := receivedBy(t, listener); !bytes.Equal(got, []byte{1}) {
		t.Errorf("sent for %v, want the active one alone", got)
	}
}

// The garbage collector's threads have no real-time priority, and could delay the event loop on a busy host.
func TestEventLoop_SendingAndReceivingDoNotAllocate(t *testing.T) {
	// Not parallel: AllocsPerRun measures the whole process.
	l, listener := crowd(t, time.Second, 0)
	r := l.routers[0]
	buf := make([]byte, 2048)
	sent := testing.AllocsPerRun(100, func() {
		l.now, _ = r.machine.Deadline()
		l.fireTimers(0)
		if n, err := listener.Receive(buf); n == 0 || err != nil {
			t.Fatalf("nothing was sent: %v", err)
		}
	})
	if sent > 0 {
		t.Errorf("%v allocations to send one", sent)
	}

	advert := bytes.Clone(l.out)
	copy(advert[12:], []byte{192, 0, 2, 12}) // the source in the IPv4 header: another router
	r.machine = election.NewMachine(r.machine.Parameters())
	r.machine.Step(l.now, election.Startup{})
	p := l.ports[0]
	deliver := func() {
		if err := listener.Send(advert); err != nil {
			t.Fatal(err)
		}
		p.readForReceiver(l.logQueue, l.now)
		l.handleAdverts()
	}
	deliver()
	receiveAllocs := testing.AllocsPerRun(100, deliver)
	if r.received.Load() < 100 {
		t.Fatalf("%d adverts were taken, dropped: %v", r.received.Load(), r.drops.counts())
	}
	if receiveAllocs > 0 {
		t.Errorf("%v allocations to hear one", receiveAllocs)
	}
}
