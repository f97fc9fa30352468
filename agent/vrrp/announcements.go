package vrrp

import (
	"context"
	"errors"
	"net/netip"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/realtime"
)

// announcementListener records which addresses other hosts have announced on an interface. A router that yields keeps its
// addresses until then, because neighbors still send packets to it.
type announcementListener struct {
	source Announcements
	clock  realtime.Clock
	done   chan struct{} // closed when the listener has stopped

	mu           sync.Mutex
	lastReceived map[netip.Addr]time.Duration
	changed      chan struct{} // closed by the next announcement
}

const (
	// maxReleaseDelay bounds how long a router keeps its addresses after another one took over. A busy host needs less time
	// to announce them, and the repeated announcement comes later.
	maxReleaseDelay = time.Second
	// announcementLead is how much earlier than the advert an announcement may be read, although it was sent after it.
	announcementLead = 50 * time.Millisecond
	// maxRememberedAddresses bounds the memory. A flood of announcements can only delay a release.
	maxRememberedAddresses = 1024
)

func newAnnouncementListener(source Announcements, clock realtime.Clock) *announcementListener {
	w := &announcementListener{
		source:       source,
		clock:        clock,
		done:         make(chan struct{}),
		lastReceived: map[netip.Addr]time.Duration{},
		changed:      make(chan struct{}),
	}
	go w.listen()
	return w
}

func (l *announcementListener) listen() {
	defer close(l.done)

	for {
		address, err := l.source.Next()
		switch {
		case errors.Is(err, os.ErrClosed):
			return
		case err != nil:
			time.Sleep(announcementLead) // after the interface went down, Next fails once
			continue
		}

		l.mu.Lock()
		if len(l.lastReceived) >= maxRememberedAddresses {
			clear(l.lastReceived)
		}
		l.lastReceived[address] = l.clock.Now()
		close(l.changed)
		l.changed = make(chan struct{})
		l.mu.Unlock()
	}
}

// awaitAnnouncements returns when each listener has received announcements of its addresses after since, or after
// maxReleaseDelay.
func awaitAnnouncements(expected map[*announcementListener][]netip.Addr, since time.Duration) {
	ctx, cancel := context.WithTimeout(context.Background(), maxReleaseDelay)
	defer cancel()

	for l, addresses := range expected {
		l.wait(ctx, addresses, since)
	}
}

// wait returns when all addresses were announced after since, or when ctx is done.
func (l *announcementListener) wait(ctx context.Context, addresses []netip.Addr, since time.Duration) {
	for {
		l.mu.Lock()
		missing := slices.ContainsFunc(addresses, func(a netip.Addr) bool { return l.lastReceived[a] < since })
		changed := l.changed
		l.mu.Unlock()
		if !missing {
			return
		}

		select {
		case <-changed:
		case <-ctx.Done():
			return
		case <-l.done:
			return
		}
	}
}

func (l *announcementListener) close() error {
	if l == nil {
		return nil
	}
	err := l.source.Close()
	<-l.done
	return err
}
