package vrrp

import (
	"net/netip"
	"slices"
	"time"
)

// acquireAddresses requests that the addresses are added and announced. It cancels a pending release.
func (r *virtualRouter) acquireAddresses(l *eventLoop, now time.Duration) {
	r.becameActive.Add(1)
	r.pendingRelease = nil

	w := *r.desired.Load()
	w.active = true
	w.move = r.moveWith(r.lastPeer.ifAlive(now))
	w.move.Silence = r.lastPeer.silence(now)
	w.takeovers++
	w.inService = r.inService
	w.quiet = false
	w.announcements++
	r.setDesired(l, &w)
}

// setDesired passes a new desired state to the reconciler.
func (r *virtualRouter) setDesired(l *eventLoop, w *desired) {
	r.desired.Store(w)
	l.reconciler.wake()
}

// announce requests another announcement of the addresses.
func (r *virtualRouter) announce(l *eventLoop) {
	w := *r.desired.Load()
	w.quiet = false
	w.announcements++
	r.setDesired(l, &w)
}

// releaseAfterTakeover keeps the addresses until the new active router has announced them, and stops announcing them here.
// Neighbors send packets here until then. There is nothing to wait for with a virtual MAC, which stays the same, or if
// announcements cannot be received.
func (r *virtualRouter) releaseAfterTakeover(l *eventLoop, now time.Duration) {
	r.lastAdvert.Store(0)

	expected := map[*announcementListener][]netip.Addr{}
	w := r.desired.Load()
	for _, p := range w.addresses {
		if on := r.interfaces[p.on()].announcements; on != nil {
			expected[on] = append(expected[on], p.prefix.Addr())
		}
	}
	if len(expected) == 0 || w.virtual != "" {
		r.releaseAddresses(l)
		return
	}

	r.stopAnnouncing(l)
	release := new(struct{ _ byte })
	r.pendingRelease = release

	l.waiters.Go(func() {
		awaitAnnouncements(expected, now-announcementLead)
		l.Post(func() {
			// The router may have become active again meanwhile, which cancels this release.
			if r.pendingRelease == release {
				r.releaseAddresses(l)
				r.reportFailoverOutcome()
			}
		})
	})
}

// releaseAddresses requests that the addresses are removed.
func (r *virtualRouter) releaseAddresses(l *eventLoop) {
	r.pendingRelease = nil
	r.lastAdvert.Store(0)

	w := *r.desired.Load()
	w.active = false
	w.move = r.moveWith(r.machine.ActiveRouter())
	w.quiet = false
	r.setDesired(l, &w)
}

// stopAnnouncing suppresses the announcements, because another router is about to announce the addresses.
func (r *virtualRouter) stopAnnouncing(l *eventLoop) {
	if w := *r.desired.Load(); w.active && !w.quiet {
		w.quiet = true
		r.setDesired(l, &w)
	}
}

// configureAddresses updates the desired state if the input changes it. Whether the addresses are wanted stays the same.
func (r *virtualRouter) configureAddresses(l *eventLoop, in *instanceInput) {
	w := r.desired.Load()
	sameVIPs := slices.Equal(w.addresses, in.placedVIPs) && w.virtual == in.virtualLink
	sameRouting := slices.Equal(w.routes, in.routes) && slices.Equal(w.rules, in.rules)
	if sameVIPs && sameRouting && w.garp == in.garp {
		return
	}

	changed := *w
	changed.addresses = in.placedVIPs
	changed.virtual = in.virtualLink
	changed.routes = in.routes
	changed.rules = in.rules
	changed.garp = in.garp
	r.setDesired(l, &changed)
}

func (r *virtualRouter) desiredState() *desired { return r.desired.Load() }

func (r *virtualRouter) failed(err error) {
	r.onAddressFailure(r, err)
}

func (r *virtualRouter) restored(addresses []netip.Prefix) {
	r.restoredAddresses.Add(uint64(len(addresses)))
	r.publish(addressesRestored(r.name(), addresses)...)
	r.log().Warn("restored missing virtual addresses", "addresses", addresses)
}

func (r *virtualRouter) evicted(addresses []netip.Prefix) {
	r.evictedAddresses.Add(uint64(len(addresses)))
	r.publish(addressesEvicted(r.name(), addresses)...)
	r.log().Warn("removed virtual addresses from this director, which is not active", "addresses", addresses)
}

func (r *virtualRouter) warn(what string, err error) { r.log().Warn("unable to "+what, "error", err) }
