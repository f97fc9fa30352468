package connsync

import (
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func (h *host) Load() (load Load, _ error) {
	h.lan.locked(func() { load = h.load })
	return load, nil
}

// drops reports whether a stage's socket loses a message. Hellos pass, because a gap in them also causes a transfer.
func (h *host) drops(stage stages, socket *SocketLoad, message []byte) bool {
	if c, _ := parseControl(message, testSyncID); h.overflowing&stage == 0 || c.isHello() {
		return false
	}
	socket.Dropped++
	return true
}

// translated opens connections with source NAT, and returns their records.
func (h *host) translated(first, count int) (records []record) {
	for n := first; n < first+count; n++ {
		e := entry(n, "ESTABLISHED")
		h.conntrack.with(func() { h.conntrack.sources[e.Client] = netip.AddrPortFrom(testSource, uint16(1024+n)) })
		records = append(records, recordOf(e, Destination{Server: e.Server, Method: spec.NAT}))
	}
	return records
}

func await(t *testing.T, what string, condition func() bool) {
	t.Helper()
	for deadline := time.Now().Add(time.Minute); !condition(); time.Sleep(helloInterval / 4) {
		if time.Now().After(deadline) {
			t.Fatal("timed out until " + what)
		}
	}
}

// wantCaughtUp checks that a director has all connections as soon as it says so.
func (h *host) wantCaughtUp(t *testing.T, connections int) {
	t.Helper()
	await(t, "the backup has caught up", func() bool { return !h.state().Behind })
	h.wantOpen(t, connections)
	h.conntrack.with(func() {
		if got := len(h.conntrack.sources); got != connections {
			t.Errorf("%d conntrack entries, want %d", got, connections)
		}
	})
}

func startPair(t *testing.T) (active, backup *host) {
	l := &lan{}
	active, backup = l.start(t), l.start(t)
	time.Sleep(2 * Discovery)
	return active, backup
}

func TestOverload_DroppedMessagesAreReportedAndRecovered(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ active, backup stages }{
		"the holder's agent":            {active: capturing},
		"the backup's agent":            {backup: receiving},
		"the backup's kernel":           {backup: backupDaemon},
		"the backup's agent and kernel": {backup: receiving | backupDaemon},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				active, backup := startPair(t)

				active.lan.locked(func() { active.overflowing, backup.overflowing = c.active, c.backup })
				active.report(active.translated(0, 5000)...)
				synctest.Wait()
				active.lan.locked(func() { active.overflowing, backup.overflowing = 0, 0 })

				await(t, "both know that the backup is behind", func() bool { return backup.state().Behind && active.state().PeersBehind })
				backup.wantCaughtUp(t, 5000)

				// A replay into the holder's kernel could overwrite live connections.
				active.wantOpen(t, 0)
			})
		})
	}
}

func TestOverload_QueueIsBounded(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		active, backup := startPair(t)
		active.conntrack.with(func() { active.conntrack.stalledUntil = time.Now().Add(20 * time.Second) })

		busy := active.translated(0, 1000)
		active.report(busy...)
		time.Sleep(maxLag + 2*helloInterval)
		if !active.state().Behind || !backup.state().Behind {
			t.Error("a backlog is not reported")
		}

		for sent := 0; sent < maxQueued; sent += len(busy) * len(busy[0]) {
			active.report(busy...)
			synctest.Wait()
		}
		active.report(active.translated(1000, 1000)...)
		synctest.Wait()

		active.mu.Lock()
		queued := len(active.translations.waiting.outgoing)
		active.mu.Unlock()
		if queued > 1100 {
			t.Errorf("a full queue grew to %d records", queued)
		}
		backup.wantCaughtUp(t, 2000)
	})
}

func TestOverload_BusyDirectorIsNotBehind(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		active, backup := startPair(t)
		for round := range 5 {
			active.conntrack.with(func() { active.conntrack.stalledUntil = time.Now().Add(maxLag / 2) })
			active.report(active.translated(1000*round, 1000)...)
			if time.Sleep(maxLag); active.state().Behind || backup.state().Behind {
				t.Fatal("a short delay is reported")
			}
		}
		backup.wantCaughtUp(t, 5000)
	})
}

func TestOverload_LastsWhileThePeerIsSilent(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		active, backup := startPair(t)
		_ = active.Send(control{kind: portsMissing, from: active.id}.encode(testSyncID))
		active.lan.locked(func() { active.unplugged = true })

		if time.Sleep(3 * calmPeriod); !backup.state().Behind {
			t.Error("the backup has caught up without a transfer")
		}
		await(t, "the backup gives up on a peer that is gone", func() bool { return !backup.state().Behind })
	})
}

func TestTransferFromASlowPeerCompletes(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		active := (&lan{}).start(t)
		active.report(active.translated(0, 1000)...)
		time.Sleep(Discovery)
		active.conntrack.with(func() { active.conntrack.delay = 6 * requestTimeout / 5 })

		late := active.lan.start(t)
		await(t, "the transfer ends", func() bool { return !late.state().Learning })
		late.wantCaughtUp(t, 1000)
	})
}
