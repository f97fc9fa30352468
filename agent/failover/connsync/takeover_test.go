package connsync

import (
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving/recommended"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

const takeoverSilence = 3600 * time.Millisecond

func (h *host) HoldStrays([]netip.AddrPort) (HeldStrays, error) { return h, nil }

func (h *host) Release(flows map[Flow]bool) error {
	h.lan.locked(func() { h.released += len(flows) })
	return nil
}

// wake ends a pause, after which the kernel has forwarded the SYNs of some clients to the second server.
func (h *host) wake(clients ...int) {
	h.lan.locked(func() {
		for _, n := range clients {
			e := entry(n, "SYN_RECV")
			e.Local, e.Server = true, endpoint("192.0.2.22:80")
			h.table = append(h.table, e)
		}
		h.unplugged = false
	})
}

// pausedPair returns after the successor has taken over.
func pausedPair(t *testing.T) (paused, successor *host) {
	paused = serving(t, 0)
	successor = paused.lan.start(t)
	time.Sleep(Discovery)
	paused.report(open(4), closed(4))

	paused.lan.locked(func() { paused.unplugged = true })
	time.Sleep(takeoverSilence)
	successor.noteTakeover(takeoverSilence)
	return paused, successor
}

// serverOf returns the server of a client in the kernel, or the zero value.
func (h *host) serverOf(client int) (server netip.AddrPort) {
	h.lan.locked(func() {
		if r := h.kernel[open(client).key()]; r != nil {
			server = r.endpoint(serverEndpoint)
		}
	})
	return server
}

func TestSuccessorAdoptsOnlyTheHandshakesThatItDoesNotKnow(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		paused, successor := pausedPair(t)
		successor.report(open(2), open(3), closed(3))
		time.Sleep(2 * time.Second)

		// The kernel's table never shows the other connection that is adopted.
		successor.lan.locked(func() { successor.table = append(successor.table, entry(1, "SYN_RECV"), entry(2, "ESTABLISHED")) })
		paused.wake(1, 2, 3, 4)
		time.Sleep(helloInterval + time.Millisecond)

		for client, c := range map[int]struct {
			what      string
			isAdopted bool
		}{
			1: {"is new", true}, 2: {"has repeated its SYN", false}, 3: {"has also half closed", false}, 4: {"reuses an old port", true},
		} {
			if got := successor.serverOf(client) == endpoint("192.0.2.22:80"); got != c.isAdopted {
				t.Errorf("a client that %s is adopted: %t", c.what, got)
			}
		}
		successor.lan.locked(func() {
			if successor.released != 1 {
				t.Errorf("the strays of %d adopted connections are released", successor.released)
			}
		})
		for _, h := range []*host{paused, successor} {
			if _, silent := h.assists(); !silent {
				t.Error("a director resets unknown connections")
			}
		}
	})
}

func TestGraceAfterATakeoverEnds(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		paused, successor := pausedPair(t)
		time.Sleep(takeoverGrace + 2*renewSilence)
		if watches, silent := successor.assists(); watches || silent {
			t.Error("the successor still assists")
		}

		paused.wake(1)
		time.Sleep(Discovery)
		_ = paused.Send(control{kind: handshakes, from: paused.id, records: recordIn("SYN_RECV", 1)}.encode(testSyncID))
		time.Sleep(time.Millisecond)
		if successor.serverOf(1).IsValid() {
			t.Error("the successor adopts a late handshake")
		}
	})
}

func TestPredecessorThatIsHeardAgainProlongsTheDropping(t *testing.T) {
	t.Parallel()
	for after, want := range map[time.Duration]bool{0: false, takeoverGrace: true, 2 * takeoverGrace: false} {
		synctest.Test(t, func(t *testing.T) {
			_, successor := pausedPair(t)
			time.Sleep(after)
			successor.elected <- struct{}{}

			time.Sleep(maxLearningWait - time.Second)
			if _, silent := successor.assists(); silent != want {
				t.Errorf("with an election after %s, the successor still drops strays: %t", after, silent)
			}
		})
	}
}

func TestPeerIsLostAsSoonAsItsStreamEnds(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		network := &lan{derived: true}
		h, _ := network.start(t), network.start(t)
		time.Sleep(Discovery)

		if h.handle(nil, Ended); !h.state().JustLostPeers {
			t.Error("the last hello still counts")
		}
		if time.Sleep(helloInterval); h.state().JustLostPeers {
			t.Error("the next hello does not count")
		}
	})
}

func TestWokenDirectorIgnoresTheChunksOfAnEarlierTransfer(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		paused, successor := pausedPair(t)
		paused.chunks <- control{kind: lastChunk, from: successor.id, to: paused.id, next: endOfCache}
		successor.report(open(1), open(2))

		paused.wake()
		time.Sleep(Discovery)
		if !paused.serverOf(1).IsValid() || !paused.serverOf(2).IsValid() {
			t.Error("the woken director lacks the successor's connections")
		}
	})
}

func TestDeadServerEndsTheGrace(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		_, successor := pausedPair(t)
		time.Sleep(renewSilence / 2)
		successor.endGrace()

		time.Sleep(time.Second)
		if watches, silent := successor.assists(); watches || silent {
			t.Error("the successor still assists")
		}
	})
}

func TestTakeoverWithoutSyncDelaysNoReset(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		alone := (&lan{}).start(t)
		time.Sleep(time.Minute)
		alone.noteTakeover(takeoverSilence)
		time.Sleep(time.Millisecond)
		if watches, silent := alone.assists(); watches || silent {
			t.Error("the director assists")
		}
	})
}

func TestOnlyBalancing(t *testing.T) {
	t.Parallel()
	web, server := st.Web(`"recommended":true`), st.Server(21)
	instance := func(options ...string) spec.Change { return st.Instance("vi", 100, options...) }
	const grouped = `"sync_group":"all"`

	for name, c := range map[string]struct {
		changes []spec.Change
		want    bool
	}{
		"a balancer":            {[]spec.Change{instance(), web, server}, true},
		"a tracked router":      {[]spec.Change{instance(`"track_scripts":{"router":{}}`), web, server}, true},
		"its gateway":           {[]spec.Change{st.Instance("vi", 101, grouped), st.Instance("outer", 100, grouped), web, server}, true},
		"no service":            {[]spec.Change{instance()}, false},
		"another VIP's service": {[]spec.Change{st.Instance("vi", 101), web, server}, false},
		"no sync":               {[]spec.Change{instance(), st.Web(`"recommended":false`), server}, false},
		"a local server":        {[]spec.Change{instance(), web, server, st.Server(11)}, false},
		"a proxy too":           {[]spec.Change{instance(`"track_scripts":{"proxy":{}}`), web, server}, false},
		"a port of its own":     {[]spec.Change{instance(`"service_ports":["443"]`), web, server}, false},
		"a proxy in its group": {
			[]spec.Change{instance(grouped), st.Instance("other", 101, grouped, `"track_scripts":{"proxy":{}}`), web, server}, false,
		},
	} {
		d := st.With(spec.Desired{}, c.changes...)
		d.CheckScripts = map[string]spec.CheckScript{
			"router": st.Decode[spec.CheckScript](`"ping":{"address":"192.0.2.1"}`), "proxy": st.Decode[spec.CheckScript](`"unit":"haproxy.service"`),
		}

		if got := OnlyBalancing(d, recommended.Facts{Addresses: []netip.Addr{st.Address(11).Addr()}})["vi"]; got != c.want {
			t.Errorf("with %s: %t", name, got)
		}
	}
}
