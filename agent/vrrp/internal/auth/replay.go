package auth

import (
	"cmp"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"
)

// Verdict is the result of the replay check.
type Verdict uint8

// The verdicts. Only Fresh and Skewed adverts are accepted.
const (
	Fresh     Verdict = iota
	Skewed            // new, but the clocks differ by more than half of the window
	Stale             // the timestamp is outside the window
	Replayed          // older than the sender's last advert
	Duplicate         // the sender's last advert again, which some networks deliver
)

// Mark is the last accepted advert of a sender.
type Mark struct {
	Source   netip.Addr
	Sequence Sequence
	// At is the time of its arrival, on a clock that never steps.
	At time.Duration
}

// History has the marks of a virtual router's senders. Threads share it without a lock. The zero value is empty.
type History struct{ senders atomic.Pointer[[]*sender] }

type sender struct {
	source   netip.Addr
	sequence atomic.Uint64
	at       atomic.Int64
}

// maxSenders is far more than a virtual router has. Only a holder of a key can add one.
const maxSenders = 32

// Check judges an advert whose signature is valid, and records it if it is accepted. now is the wall clock. A window of 0
// compares only sequence numbers.
func (h *History) Check(m Mark, now time.Time, window time.Duration) Verdict {
	clock := SequenceAt(now)
	inWindow := func(s Sequence) bool { return window == 0 || s.distance(clock) <= window }
	from := h.find(m.Source)
	if from == nil {
		if !inWindow(m.Sequence) {
			return Stale
		}
		h.Restore(m)
	} else {
		last := Sequence(from.sequence.Load())
		// An advert that is newer than one that has just arrived cannot be a replay, whatever the clocks show.
		continues := m.Sequence.after(last) && m.At-time.Duration(from.at.Load()) <= window
		switch {
		case m.Sequence == last:
			return Duplicate
		case !inWindow(m.Sequence) && !continues:
			return Stale
		case !m.Sequence.after(last) && inWindow(last): // a mark outside the window is from a clock that was corrected since
			return Replayed
		case !from.sequence.CompareAndSwap(uint64(last), uint64(m.Sequence)):
			return Duplicate // another thread is handling an advert of this sender
		}
		from.at.Store(int64(m.At))
	}
	if window != 0 && m.Sequence.distance(clock) > max(window/2, time.Second) {
		return Skewed
	}
	return Fresh
}

func (h *History) find(source netip.Addr) *sender {
	if all := h.senders.Load(); all != nil {
		for _, s := range *all {
			if s.source == source {
				return s
			}
		}
	}
	return nil
}

// Restore records a mark without a check. If the history is full, it drops the sender that has been silent the longest.
func (h *History) Restore(m Mark) {
	added := &sender{source: m.Source}
	added.sequence.Store(uint64(m.Sequence))
	added.at.Store(int64(m.At))
	for {
		old, all := h.senders.Load(), []*sender{added}
		if old != nil {
			all = append(all, slices.DeleteFunc(slices.Clone(*old), func(s *sender) bool { return s.source == m.Source })...)
		}
		slices.SortStableFunc(all, func(a, b *sender) int { return cmp.Compare(b.at.Load(), a.at.Load()) })
		if all = all[:min(len(all), maxSenders)]; h.senders.CompareAndSwap(old, &all) {
			return
		}
	}
}

// Marks returns the mark of each sender.
func (h *History) Marks() (marks []Mark) {
	if all := h.senders.Load(); all != nil {
		for _, s := range *all {
			marks = append(marks, Mark{s.source, Sequence(s.sequence.Load()), time.Duration(s.at.Load())})
		}
	}
	return marks
}

// Clear forgets all senders.
func (h *History) Clear() { h.senders.Store(nil) }
