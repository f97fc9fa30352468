package vrrp

import (
	"log/slog"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/election"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/packet"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// handleDatagram checks a datagram and counts it: for its virtual router as accepted or dropped, or as a drop of the
// port.
func (p *port) handleDatagram(logs logQueue, now time.Duration, b []byte) {
	d, drop := packet.ParseDatagram(b)
	var to *listener
	if len(d.Message) >= 2 {
		to = p.listeners[d.Message[1]].Load()
	}

	switch {
	case drop == packet.Accepted && to != nil:
		drop = p.acceptDatagram(logs, now, to, d)
	case drop == packet.Accepted:
		drop = dropReasonWithoutRouter(d)
	}

	switch {
	case drop == packet.Accepted:
	case to != nil:
		to.recordDrop(logs, now, d, drop)
	case p.starting.Load():
		// The datagram may be for a router that is not registered yet.
	default:
		p.drops.add(drop)
		if p.limit.allow(string(drop), now) {
			logs.log(dropLogEntry(p.log, drop, "", d.Source))
		}
	}
}

// recordDrop counts a dropped datagram for the listener's router, and reports the mismatch behind it.
func (to *listener) recordDrop(logs logQueue, now time.Duration, d packet.Datagram, drop packet.DropReason) {
	// An owner drops all adverts of version 2. That is no mismatch if the sender has a lower priority, because it yields as
	// soon as it receives the owner's adverts.
	m := mismatchOf(drop)
	if m == MismatchTwoOwners && d.Message[2] != packet.PriorityOwner {
		m = ""
	}

	to.router.drops.add(drop)
	to.router.mismatches.add(m)
	to.router.mismatches.warn(m, d.Source, now)
	to.noteDroppedRival(m, d, now)

	if to.limit.allow(string(drop), now) {
		entry := dropLogEntry(to.router.log(), drop, m, d.Source)
		if m != "" {
			entry.events = []spec.Event{mismatchEvent(to.router.name(), m, d.Source)}
		}
		logs.log(entry)
	}
}

// acceptDatagram checks a datagram with the listener's VRID. An advert that passes all checks is kept for the event loop.
func (p *port) acceptDatagram(logs logQueue, now time.Duration, to *listener, d packet.Datagram) packet.DropReason {
	foreign := to.isForeign(d, &p.addressBuffer)
	switch drop := to.transport.checkPath(d, to.own.Primary); {
	case drop != packet.Accepted && foreign:
		// An unrelated router on another path, for example with unicast, is free to use the same ID.
		return packet.DropUnknownVRID
	case drop != packet.Accepted:
		return drop
	case foreign && !to.transport.virtualMAC:
		return packet.DropForeign
	}

	parsed, checksum, drop := packet.Parse(d.Message, to.own.Version, d.Source, d.Destination,
		len(to.addresses) == 0, p.addressBuffer)
	if drop != packet.Accepted {
		return drop
	}
	p.addressBuffer = parsed.Addresses

	if drop := to.transport.checkPacket(parsed, to.own); drop != packet.Accepted {
		return drop
	}
	if drop := to.authenticate(logs, now, d); drop != packet.Accepted {
		return drop
	}

	advert := election.Advert{Source: d.Source, Priority: parsed.Priority, Interval: parsed.Interval}
	empty := to.latest.n == 0
	if !to.latest.add(receivedAdvert{advert, now}) {
		return packet.DropBacklog
	}
	if empty {
		p.withAdverts = append(p.withAdverts, to)
		p.hasAdverts.Store(true)
	}

	p.urgency = max(p.urgency, urgencyOf(advert, now, to.last, to.router.following.Load()))
	to.last = receivedAdvert{advert, now}
	to.router.reception.overdueAt.Store(int64(to.last.overdueAt()))
	to.recordAdvert(logs, now, d.Source, parsed, checksum)
	return packet.Accepted
}

// isForeign reports whether an advert belongs to another virtual router that uses the same id. Such a router does not
// compete for our addresses, so its adverts take no part in the election. With a virtual MAC they do: both would have
// the same MAC, and a network delivers to only one of them.
func (to *listener) isForeign(d packet.Datagram, room *[]netip.Addr) bool {
	theirs := packet.AddressesIn(d.Message, d.Source.BitLen()/8, *room)
	if len(theirs) == 0 {
		return false // the advert lists no addresses
	}

	*room = theirs
	return !spec.SameVirtualRouter(to.addresses, theirs)
}

// recordAdvert counts an accepted advert and reports what does not match our configuration.
func (to *listener) recordAdvert(logs logQueue, now time.Duration, source netip.Addr, p packet.Packet, checksum packet.Checksum) {
	to.router.received.Add(1)
	to.router.heardPseudoHeader.Store(checksum == packet.ChecksumPseudoHeader)

	if checksum == packet.ChecksumPseudoHeader && source.Is4() {
		level := slog.LevelWarn
		if to.transport.checksum == packet.ChecksumPseudoHeader || to.transport.followsChecksum {
			level = slog.LevelDebug // we send the same kind
		}
		to.reportMismatch(logs, now, MismatchPseudoHeader, source, level)
	}

	switch {
	case !spec.SameVirtualRouter(to.addresses, p.Addresses):
		to.reportMismatch(logs, now, MismatchVirtualRouterID, source, slog.LevelWarn)
	case !sameSet(p.Addresses, to.addresses):
		to.reportMismatch(logs, now, MismatchAddresses, source, slog.LevelWarn)
	}
	if p.Interval != to.own.Interval {
		to.reportMismatch(logs, now, MismatchInterval, source, slog.LevelWarn)
	}
	if p.Priority == packet.PriorityOwner && to.own.Priority == packet.PriorityOwner {
		to.reportMismatch(logs, now, MismatchTwoOwners, source, slog.LevelWarn)
	}

	to.router.mismatches.resolve(source, now)
}

func (to *listener) reportMismatch(logs logQueue, now time.Duration, m Mismatch, source netip.Addr, level slog.Level) {
	to.router.mismatches.add(m)
	if level >= slog.LevelWarn {
		to.router.mismatches.warn(m, source, now)
	}

	if to.limit.allow(string(m), now) {
		n := logEntry{
			log:     to.router.log(),
			level:   level,
			message: "another router's adverts do not match",
			attrs: []slog.Attr{
				slog.String("oddity", string(m)),
				slog.String("source", source.String()),
				slog.String("remedy", m.remedy()),
			},
		}
		if level >= slog.LevelWarn {
			n.events = []spec.Event{mismatchEvent(to.router.name(), m, source)}
		}
		logs.log(n)
	}
}

// sameSet compares address lists in any order.
func sameSet(a, b []netip.Addr) bool {
	if slices.Equal(a, b) {
		return true
	}
	if len(a) != len(b) {
		return false
	}

	a, b = slices.Clone(a), slices.Clone(b)
	slices.SortFunc(a, netip.Addr.Compare)
	slices.SortFunc(b, netip.Addr.Compare)
	return slices.Equal(a, b)
}

// dropLogEntry logs a drop as a warning. An unknown VRID is only a debug message: other virtual routers may use the
// network.
func dropLogEntry(log *slog.Logger, drop packet.DropReason, m Mismatch, source netip.Addr) logEntry {
	level := slog.LevelWarn
	if drop == packet.DropUnknownVRID {
		level = slog.LevelDebug
	}

	n := logEntry{log: log, level: level, message: "adverts are dropped",
		attrs: []slog.Attr{slog.String("reason", string(drop)), slog.String("source", source.String())}}
	if remedy := m.remedy(); remedy != "" {
		n.attrs = append(n.attrs, slog.String("remedy", remedy))
	}
	return n
}

// dropReasonWithoutRouter returns why a datagram without a listener is dropped.
func dropReasonWithoutRouter(d packet.Datagram) packet.DropReason {
	switch {
	case d.TTL != packet.MaxTTL:
		return packet.DropTTL
	case len(d.Message) < packet.HeaderLen:
		return packet.DropLength
	}
	return packet.DropUnknownVRID
}

const numDropReasons = 22

func dropReasons() [numDropReasons]packet.DropReason {
	return [...]packet.DropReason{
		packet.DropIPHeader,
		packet.DropTTL,
		packet.DropDestination,
		packet.DropOwn,
		packet.DropPeer,
		packet.DropVersion,
		packet.DropLength,
		packet.DropType,
		packet.DropChecksum,
		packet.DropCount,
		packet.DropInterval,
		packet.DropAddress,
		packet.DropUnknownVRID,
		packet.DropForeign,
		packet.DropAuthentication,
		packet.DropOwner,
		packet.DropHMACMissing,
		packet.DropHMACKey,
		packet.DropHMACClock,
		packet.DropHMACReplay,
		packet.DropHMACDuplicate,
		packet.DropBacklog,
	}
}

// dropCounts counts drops by reason. Readers of a port write it, any goroutine may read it.
type dropCounts [numDropReasons]atomic.Uint64

func (c *dropCounts) add(r packet.DropReason) {
	reasons := dropReasons()
	if i := slices.Index(reasons[:], r); i >= 0 {
		c[i].Add(1)
	}
}

// counts returns the reasons with at least one drop.
func (c *dropCounts) counts() map[string]uint64 {
	var m map[string]uint64
	for i, r := range dropReasons() {
		if n := c[i].Load(); n > 0 {
			if m == nil {
				m = map[string]uint64{}
			}
			m[string(r)] = n
		}
	}
	return m
}
