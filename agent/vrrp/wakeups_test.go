package vrrp

import (
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/election"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/packet"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/realtime"
)

func TestUrgencyOf(t *testing.T) {
	t.Parallel()
	advert := func(source string, priority uint8) election.Advert {
		return election.Advert{Source: addr(source), Priority: priority, Interval: time.Second}
	}
	previous := receivedAdvert{advert("192.0.2.12", 50), time.Hour}
	for name, c := range map[string]struct {
		advert    election.Advert
		after     time.Duration
		following bool
		want      urgency
	}{
		"duplicate":              {previous.Advert, ms, false, soon},
		"next periodic advert":   {previous.Advert, time.Second, false, immediately},
		"duplicate on a backup":  {previous.Advert, ms, true, atDeadline},
		"priority 0 on a backup": {advert("192.0.2.12", 0), ms, true, immediately},
		"higher priority":        {advert("192.0.2.12", 200), ms, false, immediately},
		"another sender":         {advert("192.0.2.13", 50), ms, false, immediately},
	} {
		if got := urgencyOf(c.advert, previous.at+c.after, previous, c.following); got != c.want {
			t.Errorf("%s: urgency %d, want %d", name, got, c.want)
		}
	}
}

func TestWakeups_DuplicatesDoNotDelayOtherAdverts(t *testing.T) {
	t.Parallel()
	w := wakeups{next: time.Hour}
	w.request(immediately)
	w.request(soon)
	if !w.take(0) {
		t.Error("the wakeup was delayed")
	}
	if got := w.timeout(0); got != realtime.Forever {
		t.Errorf("another wakeup is due in %s", got)
	}
}

// floodedActive returns an active router's threads, and a function that delivers the same losing advert to them.
func floodedActive(t *testing.T) (l *eventLoop, r *receiver, deliver func()) {
	t.Helper()
	const interval = 40 * time.Second
	l, r, peer := loopWithReceiver(t, interval, time.Hour)
	datagram := datagramFrom(addr("192.0.2.12"), packet.Packet{
		Version: packet.Version3, VirtualRouterID: 1, Priority: 1, Interval: interval, Addresses: l.routers[0].addresses,
	})
	return l, r, func() {
		if err := peer.Send(datagram); err != nil {
			t.Fatal(err)
		}
		r.readPorts(allReadable)
	}
}

func TestReceiver_LimitsWakeupsForDuplicates(t *testing.T) {
	t.Parallel()
	const copies = 1000
	l, _, deliver := floodedActive(t)
	start, count := kernelScheduler.Now(), 0
	for range copies {
		if deliver(); woken(t, l) {
			count++
			l.runOnce()
		}
	}
	// The original and its first duplicate do not wait.
	if limit := 2 + int((kernelScheduler.Now()-start)/duplicateGap); count > limit {
		t.Errorf("%d wakeups, want at most %d", count, limit)
	}
	if got := l.routers[0].received.Load(); got != copies {
		t.Errorf("counted %d adverts, want %d", got, copies)
	}
}

// The last advert of a router that yields can be a duplicate, and the VIPs must be announced after it.
func TestReceiver_DeliversTheLastDuplicate(t *testing.T) {
	t.Parallel()
	l, r, deliver := floodedActive(t)
	for deliver(); woken(t, l); deliver() {
		if l.runOnce(); l.routers[0].received.Load() > 1000 {
			t.Fatal("no duplicate was deferred")
		}
	}
	watchdog := time.AfterFunc(30*time.Second, r.Wake)
	for r.wakeups.pending == soon {
		err := r.wait()
		if err != nil {
			t.Fatal(err)
		}
		r.readPorts(r.Readable)
	}
	if !watchdog.Stop() || !woken(t, l) {
		t.Fatal("the receiver did not wake the event loop by itself")
	}
	if l.runOnce(); len(l.adverts) != 1 {
		t.Errorf("the event loop got %d adverts, want 1", len(l.adverts))
	}
}
