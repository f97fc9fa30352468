package auth

import (
	"sync/atomic"
	"time"
)

// Sequence orders the adverts of a sender. It has 32 bits of Unix time, 16 bits of a fraction of a second, and a 16-bit
// counter. It wraps around, so it is compared as a serial number (RFC 1982).
type Sequence uint64

// SequenceAt returns the first sequence number of a time.
func SequenceAt(t time.Time) Sequence {
	seconds := Sequence(t.Unix())
	fraction := (Sequence(t.Nanosecond()) << 16) / Sequence(time.Second)
	return seconds<<32 | fraction<<16
}

func (s Sequence) after(o Sequence) bool { return int64(s-o) > 0 }

// distance returns the time between two sequence numbers, in whole seconds.
func (s Sequence) distance(o Sequence) time.Duration {
	return (time.Duration(int32(s>>32-o>>32)) * time.Second).Abs()
}

// within reports whether s is at most window away from the clock. A window of 0 is unlimited.
func (s Sequence) within(window time.Duration, clock Sequence) bool {
	return window == 0 || s.distance(clock) <= window
}

// Next returns the sequence number for an advert, and stores it in last, which another process may share. The number keeps
// growing if the clock steps back. It returns to the clock only if it is more than window ahead, since receivers would
// then reject it. A window of 0 is unlimited.
func Next(last *atomic.Int64, now time.Time, window time.Duration) Sequence {
	clock := SequenceAt(now)
	for {
		previous := Sequence(last.Load())
		clockLags := previous != 0 && !clock.after(previous)

		next := clock
		if clockLags && previous.within(window, clock) {
			next = previous + 1
		}

		if last.CompareAndSwap(int64(previous), int64(next)) {
			return next
		}
	}
}
