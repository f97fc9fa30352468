package connsync

import (
	"context"
	"errors"
	"maps"
	"net/netip"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/conntrack"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

var testSource = netip.MustParseAddr("192.0.2.99")

func translating(byte, netip.AddrPort, netip.AddrPort) netip.Addr { return testSource }

// fakeConntrack has the source of each client.
type fakeConntrack struct {
	mu      sync.Mutex
	sources map[netip.AddrPort]netip.AddrPort
	full    bool
	// Export takes delay, and does not return before stalledUntil.
	delay        time.Duration
	stalledUntil time.Time
}

func (f *fakeConntrack) Export(_ context.Context, entries []conntrack.Entry) error {
	var stall time.Duration
	f.with(func() { stall = max(f.delay, time.Until(f.stalledUntil)) })
	time.Sleep(stall)

	f.mu.Lock()
	defer f.mu.Unlock()
	for i, e := range entries {
		entries[i].Source = f.sources[e.Client]
	}
	return nil
}

func (f *fakeConntrack) Import(_ context.Context, entries []conntrack.Entry) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.full {
		return errors.New("table full")
	}
	for _, e := range entries {
		f.sources[e.Client] = e.Source
	}
	return nil
}

func (f *fakeConntrack) with(do func()) {
	f.mu.Lock()
	defer f.mu.Unlock()
	do()
}

func TestSourcePortsReachPresentAndLaterPeers(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		l := &lan{}
		active, backup := l.start(t), l.start(t)
		time.Sleep(2 * Discovery)
		want := map[netip.AddrPort]netip.AddrPort{}
		var records []record
		for n := range 300 {
			e, source := entry(n, "ESTABLISHED"), netip.AddrPortFrom(testSource, uint16(1024+n))
			method := spec.NAT
			switch n % 3 {
			case 0:
				want[e.Client] = source
			case 1:
				method = spec.DirectRouting
			case 2: // from before a change of the address
				source = netip.AddrPortFrom(testSource.Next(), source.Port())
			}
			records = append(records, recordOf(e, Destination{Server: e.Server, Method: method}))
			active.conntrack.with(func() { active.conntrack.sources[e.Client] = source })
		}
		send := func() {
			for _, message := range kernelMessages(records, testSyncID) {
				_ = active.Send(message)
			}
			time.Sleep(2 * Discovery)
		}
		send()
		late := l.start(t)
		time.Sleep(2 * Discovery)
		for name, h := range map[string]*host{"backup": backup, "late": late} {
			h.conntrack.with(func() {
				if !maps.Equal(h.conntrack.sources, want) {
					t.Errorf("%s has %d entries, want %d others", name, len(h.conntrack.sources), len(want))
				}
			})
		}

		backup.conntrack.with(func() { backup.conntrack.full = true })
		if send(); backup.state().ConntrackError == nil || late.state().ConntrackError != nil {
			t.Errorf("the errors are %v and %v, want only the first", backup.state().ConntrackError, late.state().ConntrackError)
		}
		if time.Sleep(errorMemory); backup.state().ConntrackError != nil {
			t.Error("the error does not expire")
		}
	})
}

// countingNetwork discards the messages that it counts.
type countingNetwork struct {
	Network
	sent int
}

func (n *countingNetwork) Send([]byte) error {
	n.sent++
	return nil
}

// Garbage that grows with the traffic makes the collector run, which costs as much as copying hundreds of connections.
func TestSendingPorts_DoesNotAllocateForEachMessage(t *testing.T) {
	network, table := &countingNetwork{}, &fakeConntrack{sources: map[netip.AddrPort]netip.AddrPort{}}
	x := &exporter{session: &session{network: network, Config: Config{Sources: func() Sources { return translating }, Conntrack: table}}}

	records := make([]record, exportBatch)
	for n := range records {
		e := entry(n, "ESTABLISHED")
		records[n] = recordOf(e, Destination{Server: e.Server, Method: spec.NAT})
		table.sources[e.Client] = netip.AddrPortFrom(testSource, uint16(1024+n))
	}

	allocations := testing.AllocsPerRun(3, func() {
		network.sent = 0
		x.sendPorts(t.Context(), records)
	})
	if int(allocations) >= network.sent/2 {
		t.Errorf("%v allocations for %d messages", allocations, network.sent)
	}
}
