package vrrp

import (
	"fmt"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/election"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/packet"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// loopWithReceiver is a crowd with its receiver.
func loopWithReceiver(
	t *testing.T,
	interval time.Duration,
	due ...time.Duration,
) (l *eventLoop, e *receiver, listener Conn) {
	t.Helper()
	l, listener = crowd(t, interval, due...)
	e, err := newReceiver(kernelScheduler, l)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := e.Close(); err != nil {
			t.Error(err)
		}
	})
	e.ports = l.ports
	return l, e, listener
}

func allReadable(int) bool { return true }

func TestReceiver_ReadsFrequentAdvertsInBatches(t *testing.T) {
	t.Parallel()
	l, _ := crowd(t, 100*ms, 50*ms, 60*ms)
	l.updateBatchPause()
	if got, want := l.batchPause(), 100*ms/batchPauseShare; got != want {
		t.Errorf("rests for %s, want %s", got, want)
	}
	l, _ = crowd(t, 40*time.Second, time.Second)
	l.updateBatchPause()
	if got := l.batchPause(); got != maxBatchPause {
		t.Errorf("rests for %s, want %s", got, maxBatchPause)
	}
	for _, c := range []struct {
		name    string
		gap     time.Duration
		crowded bool
	}{
		{"one after the other", ms, true},
		{"far between", time.Second, false},
	} {
		_, e, listener := loopWithReceiver(t, 100*ms, time.Second)
		e.lastReceived = kernelScheduler.Now() - c.gap
		if err := listener.Send([]byte("not even an advert")); err != nil {
			t.Fatal(err)
		}
		e.readPorts(allReadable)
		if e.busy != c.crowded {
			t.Errorf("datagrams %s: a crowd: %t", c.name, e.busy)
		}
	}
}

const noGarbage = 0

// overdueBackup returns a backup whose deadline has passed. An advert that moves the deadline is in the socket, behind some
// garbage. Nothing was read yet.
func overdueBackup(t *testing.T, garbage int) (l *eventLoop, e *receiver, r *virtualRouter) {
	t.Helper()
	const interval = time.Second
	l, e, other := loopWithReceiver(t, interval, time.Hour)
	r = l.routers[0]
	r.machine = election.NewMachine(r.machine.Parameters())
	r.machine.Step(kernelScheduler.Now()-own(100).ActiveDownInterval(interval)-ms, election.Startup{})
	for range garbage {
		if err := other.Send([]byte("not even an advert")); err != nil {
			t.Fatal(err)
		}
	}
	p := packet.Packet{Version: packet.Version3, VirtualRouterID: r.vrid, Priority: 150, Interval: interval, Addresses: r.addresses}
	if err := other.Send(datagramFrom(addr("192.0.2.12"), p)); err != nil {
		t.Fatal(err)
	}
	return l, e, r
}

// The scheduler may run the receiver too late.
func TestEventLoop_74_ReadsWaitingAdvertsBeforeTakingOver(t *testing.T) {
	t.Parallel()
	for _, garbage := range []int{0, maxReadBatch} {
		l, _, r := overdueBackup(t, garbage)
		for again := true; again; again = l.moreToRead {
			l.runOnce()
		}
		if got := r.machine.State(); got != spec.InstanceBackup || r.received.Load() != 1 {
			t.Errorf("after %d others: %s, with %d adverts heard", garbage, got, r.received.Load())
		}
	}
}

// The scheduler may suspend the receiver between reading an advert and passing it on.
func TestEventLoop_74_DoesNotTakeOverWhileTheReceiverReads(t *testing.T) {
	t.Parallel()
	l, e, r := overdueBackup(t, noGarbage)
	p := l.ports[0]
	p.mu.Lock()
	l.runOnce()
	if got := r.machine.State(); got != spec.InstanceBackup {
		t.Errorf("in state %s while somebody reads", got)
	}
	if until := l.prepareSleep(); until <= kernelScheduler.Now() {
		t.Errorf("sleeps until %s, but the receiver is to wake it", until)
	}
	p.mu.Unlock()
	e.readPorts(allReadable)
	if err := l.wait(); err != nil { // this must not block
		t.Fatal(err)
	}
	l.runOnce()
	if got := r.machine.State(); got != spec.InstanceBackup || r.received.Load() != 1 {
		t.Errorf("%s, with %d adverts heard", got, r.received.Load())
	}
}

// The receiver wakes an event loop that waited for it, even if it has read nothing.
func TestEventLoop_47_TakesOverWhenTheReceiverHasFinished(t *testing.T) {
	t.Parallel()
	l, e, r := overdueBackup(t, noGarbage)
	p := l.ports[0]
	buf := make([]byte, 2048)
	if n, err := p.conn.Receive(buf); n == 0 || err != nil {
		t.Fatalf("the advert is not there: %v", err)
	}
	p.mu.Lock()
	l.runOnce()
	p.mu.Unlock()
	e.readPorts(allReadable)
	if err := l.wait(); err != nil { // this must not block
		t.Fatal(err)
	}
	l.runOnce()
	if got := r.machine.State(); got != spec.InstanceActive {
		t.Errorf("in state %s after silence", got)
	}
}

// endless is a Conn that always has garbage to read.
type endless struct {
	Conn
	datagram []byte
}

func (e endless) Receive(buf []byte) (int, error) { return copy(buf, e.datagram), nil }

func TestEventLoop_TakesOverDuringAFlood(t *testing.T) {
	t.Parallel()
	l, _, r := overdueBackup(t, noGarbage)
	l.ports[0].conn = endless{l.ports[0].conn, []byte("not even an advert")}
	rounds := 0
	for again := true; again; again = l.moreToRead {
		l.runOnce()
		rounds++
	}
	if got, want := rounds, maxQueuedDatagrams/maxReadBatch; got != want {
		t.Errorf("took over after %d rounds, want %d", got, want)
	}
	if got := r.machine.State(); got != spec.InstanceActive {
		t.Errorf("in state %s", got)
	}
}

func TestReceiver_FloodForOneRouterDropsNoAdvertsOfOthers(t *testing.T) {
	t.Parallel()
	l, e, other := loopWithReceiver(t, time.Second, time.Hour, time.Hour)
	send := func(vrid uint8, source string) {
		t.Helper()
		p := packet.Packet{
			Version:         packet.Version3,
			VirtualRouterID: vrid,
			Priority:        1,
			Interval:        time.Second,
			Addresses:       l.routers[0].addresses,
		}
		if err := other.Send(datagramFrom(addr(source), p)); err != nil {
			t.Fatal(err)
		}
	}
	const senders = 2 * maxSenders
	for i := range senders {
		send(1, fmt.Sprintf("192.0.2.%d", 100+i))
	}
	send(2, "192.0.2.12")
	e.readPorts(allReadable)
	l.runOnce()
	for i, want := range []uint64{maxSenders, 1} {
		if got := l.routers[i].received.Load(); got != want {
			t.Errorf("router %d took %d adverts, want %d", i+1, got, want)
		}
	}
	if diff := cmp.Diff(map[string]uint64{"backlog": senders - maxSenders}, l.routers[0].drops.counts()); diff != "" {
		t.Error(diff)
	}
}

// Otherwise every advert would wake the event loop, which has nothing to do but to wait again.
func TestReceiver_RepeatedAdvertsDoNotWakeTheEventLoop(t *testing.T) {
	t.Parallel()
	l, e, r := overdueBackup(t, noGarbage)
	p := l.ports[0]
	advert := packet.Packet{
		Version:         packet.Version3,
		VirtualRouterID: r.vrid,
		Priority:        150,
		Interval:        time.Second,
		Addresses:       r.addresses,
	}
	deliver := func(at time.Duration) {
		p.mu.Lock()
		p.handleDatagram(l.logQueue, at, datagramFrom(addr("192.0.2.12"), advert))
		p.mu.Unlock()
		e.readPorts(allReadable)
	}
	e.readPorts(allReadable)
	if !woken(t, l) {
		t.Error("the first advert woke nobody")
	}
	l.runOnce()
	before, _ := r.machine.Deadline()

	deliver(before - 10*ms)
	if woken(t, l) {
		t.Error("its repetition woke somebody")
	}
	if got, _ := r.machine.Deadline(); got != before {
		t.Errorf("the deadline is %s later already", got-before)
	}
	l.now = before
	l.handleAdverts()
	if got, _ := r.machine.Deadline(); got != before-10*ms+r.machine.Parameters().ActiveDownInterval(time.Second) {
		t.Errorf("the deadline is %s later, which is not what the time of the advert makes it", got-before)
	}

	for _, priority := range []uint8{140, 0} {
		advert.Priority = priority
		deliver(before)
		if !woken(t, l) {
			t.Errorf("priority %d woke nobody", priority)
		}
		l.handleAdverts()
	}
	deliver(before)
	if !woken(t, l) {
		t.Error("nobody is woken although nobody is followed")
	}
}

// woken reports whether the event loop was woken.
func woken(t *testing.T, l *eventLoop) bool {
	t.Helper()
	woken, err := l.Poll(nil, 0)
	if err != nil {
		t.Fatal(err)
	}
	return woken
}

func TestLatestAdverts_KeepsTheLastAdvertOfEachSender(t *testing.T) {
	t.Parallel()
	advertFromSender := func(sender int, priority uint8) receivedAdvert {
		return receivedAdvert{
			election.Advert{Source: addr(fmt.Sprintf("192.0.2.%d", sender)), Priority: priority, Interval: time.Second},
			time.Hour,
		}
	}
	var m latestAdverts
	for _, a := range []receivedAdvert{advertFromSender(1, 100), advertFromSender(2, 150), advertFromSender(3, 1), advertFromSender(1, 0), advertFromSender(3, 2), advertFromSender(3, 3)} {
		if !m.add(a) {
			t.Fatalf("no room for %+v", a)
		}
	}
	want := []receivedAdvert{advertFromSender(2, 150), advertFromSender(1, 0), advertFromSender(3, 3)}
	if diff := cmp.Diff(want, m.adverts[:m.n], cmpopts.EquateComparable(receivedAdvert{})); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
	for sender := m.n + 1; sender <= maxSenders; sender++ {
		m.add(advertFromSender(sender, 100))
	}
	if m.add(advertFromSender(maxSenders+1, 100)) {
		t.Error("there was room for one sender too many")
	}
	if !m.add(advertFromSender(1, 100)) {
		t.Error("there was no room for a sender who is in it")
	}
}
