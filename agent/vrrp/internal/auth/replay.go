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
	if from := h.find(m.Source); from != nil {
		verdict := from.advance(m, clock, window)
		if verdict != Fresh {
			return verdict
		}
	} else {
		if !m.Sequence.within(window, clock) {
			return Stale
		}
		h.Restore(m)
	}

	if window != 0 && m.Sequence.distance(clock) > max(window/2, time.Second) {
		return Skewed
	}
	return Fresh
}

// advance compares an advert with the sender's last one, and records it if it is Fresh.
func (s *sender) advance(m Mark, clock Sequence, window time.Duration) Verdict {
	last := Sequence(s.sequence.Load())
	if m.Sequence == last {
		return Duplicate
	}

	// An advert that is newer than one that has just arrived cannot be a replay, whatever the clocks show.
	newer := m.Sequence.after(last)
	continues := newer && m.At-time.Duration(s.at.Load()) <= window
	if !m.Sequence.within(window, clock) && !continues {
		return Stale
	}

	// A mark outside the window is from a clock that has been corrected since, so it does not prove a replay.
	if !newer && last.within(window, clock) {
		return Replayed
	}

	// The swap fails if another thread is handling an advert of this sender.
	swapped := s.sequence.CompareAndSwap(uint64(last), uint64(m.Sequence))
	if !swapped {
		return Duplicate
	}

	s.at.Store(int64(m.At))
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
		all := []*sender{added}
		old := h.senders.Load()
		if old != nil {
			others := slices.DeleteFunc(slices.Clone(*old), func(s *sender) bool { return s.source == m.Source })
			all = append(all, others...)
		}

		slices.SortStableFunc(all, func(a, b *sender) int { return cmp.Compare(b.at.Load(), a.at.Load()) })
		all = all[:min(len(all), maxSenders)]
		if h.senders.CompareAndSwap(old, &all) {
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
