package vrrp

import (
	"fmt"
	"log/slog"
	"net/netip"
	"sync/atomic"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/auth"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/packet"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// authentication is a virtual router's state for auth_hmac. key and sequence belong to the event loop, and the threads that
// read adverts share the rest.
type authentication struct {
	// key signs adverts, or is nil.
	key *auth.Key
	// sequence is the last sequence number that was used. It outlives the process.
	sequence *atomic.Int64

	history auth.History
	// acceptedAt and rejectedAt are the times of the last advert that passed, and of the last that was dropped.
	acceptedAt, rejectedAt atomic.Int64
	hints                  chan<- struct{}
}

func (a *authentication) configure(in instanceInput) {
	a.key = nil
	a.sequence = in.sequence

	switch settings := in.transport.hmac; {
	case settings == nil:
		a.history.Clear()
	case settings.Signs():
		a.key = auth.NewKeys(settings)[uint8(settings.ActiveKey)]
	}
}

// sign appends the trailer to a datagram if adverts are signed.
func (a *authentication) sign(datagram []byte, source netip.Addr, window time.Duration) []byte {
	if a.key == nil {
		return datagram
	}

	sequence := auth.Next(a.sequence, time.Now(), window)
	trailer := a.key.Sign(packet.MessageOf(datagram), source, sequence)
	return packet.AppendTrailer(datagram, trailer)
}

// reject records a dropped advert, and sends at most one hint a second.
func (a *authentication) reject(now time.Duration) {
	last := time.Duration(a.rejectedAt.Swap(int64(now)))
	if last/time.Second != now/time.Second {
		goroutine.Wake(a.hints)
	}
}

// sequenceOf returns where an instance keeps its sequence number, or nil if it has never had auth_hmac. The caller holds
// mu.
func (e *Engine) sequenceOf(inst *instance) *atomic.Int64 {
	if v := &inst.spec; v.AuthHMAC != nil && inst.sequence == nil {
		inst.sequence = e.Timestamps.slot(fmt.Sprintf("sequence %s %s %d", v.Interface, v.Family(), v.VirtualRouterID))
	}
	return inst.sequence
}

// authenticate checks the trailer of a well-formed advert. Only an enforcing instance drops an advert. Any other would
// accept it without the trailer too, so it only reports the mismatch.
func (to *listener) authenticate(logs logQueue, now time.Duration, d packet.Datagram) packet.DropReason {
	advert, trailer := packet.SplitTrailer(d.Message, d.Source.BitLen()/8)
	if to.transport.hmac == nil {
		if trailer != nil {
			to.reportMismatch(logs, now, MismatchHMACUnexpected, d.Source, slog.LevelWarn)
		}
		return packet.Accepted
	}

	drop, skewed := to.verify(now, advert, trailer, d.Source)
	switch state := &to.router.authentication; {
	case skewed:
		to.reportMismatch(logs, now, MismatchHMACClock, d.Source, slog.LevelWarn)
		fallthrough
	case drop == packet.Accepted:
		state.acceptedAt.Store(int64(now))
	case to.transport.hmac.Enforces():
		state.reject(now)
		return drop
	case drop == packet.DropHMACMissing:
		// Unsigned adverts are expected while authentication is being turned on or off.
		to.reportMismatch(logs, now, MismatchHMACMissing, d.Source, slog.LevelDebug)
	case drop != packet.DropHMACDuplicate:
		to.reportMismatch(logs, now, mismatchOf(drop), d.Source, slog.LevelWarn)
	}
	return packet.Accepted
}

// verify returns why an advert is not authentic. skewed means that it is, but that the clocks differ too much.
func (to *listener) verify(now time.Duration, advert, trailer []byte, source netip.Addr) (_ packet.DropReason, skewed bool) {
	if trailer == nil {
		return packet.DropHMACMissing, false
	}

	sequence, signed := to.keys.Verify(advert, trailer, source)
	if !signed {
		return packet.DropHMACKey, false
	}

	mark := auth.Mark{Source: source, Sequence: sequence, At: now}
	switch verdict := to.router.authentication.history.Check(mark, time.Now(), to.transport.timeWindow); verdict {
	case auth.Stale:
		return packet.DropHMACClock, false
	case auth.Replayed:
		return packet.DropHMACReplay, false
	case auth.Duplicate:
		return packet.DropHMACDuplicate, false
	default:
		return packet.Accepted, verdict == auth.Skewed
	}
}

// Unauthenticated returns the backup instances that receive only adverts that fail authentication. They are about to
// become active, although the sender may be a working director whose clock is wrong.
func (e *Engine) Unauthenticated() (names []string) {
	e.mu.Lock()
	defer e.mu.Unlock()

	now := e.scheduler.Now()
	for name, inst := range e.instances {
		if !inst.spec.AuthHMAC.Enforces() || inst.state().State != spec.InstanceBackup {
			continue
		}

		interval := inst.spec.AdvertisementInterval.Std()
		accepted := time.Duration(inst.router.authentication.acceptedAt.Load())
		rejected := time.Duration(inst.router.authentication.rejectedAt.Load())

		noneAccepted := rejected-accepted > interval*3/2
		stillArriving := now-rejected < 3*interval
		if noneAccepted && stillArriving {
			names = append(names, name)
		}
	}
	return names
}

// UnauthenticatedHints returns a channel that receives when the result of Unauthenticated may have grown.
func (e *Engine) UnauthenticatedHints() <-chan struct{} { return e.unauthenticated }

// SenderMark is the last authenticated advert of another router. It lets the next process detect replays.
type SenderMark struct {
	Source   netip.Addr    `json:"source"`
	Sequence uint64        `json:"sequence,string"`
	At       spec.Duration `json:"at"`
}

func (a *authentication) marks() (marks []SenderMark) {
	for _, m := range a.history.Marks() {
		marks = append(marks, SenderMark{m.Source, uint64(m.Sequence), spec.Duration(m.At)})
	}
	return marks
}

func (a *authentication) restore(marks []SenderMark) {
	for _, m := range marks {
		a.history.Restore(auth.Mark{Source: m.Source, Sequence: auth.Sequence(m.Sequence), At: m.At.Std()})
	}
}
