// Package event keeps a bounded, numbered log of a director's latest events.
//
// Readers pull events with a cursor, and are notified if events after their cursor were discarded. Publishing therefore
// never waits for a reader, and an idle reader costs nothing.
//
// The package knows neither where events come from nor where they are sent. Their types are in internal/spec/event.go.
package event

import (
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Capacity is the number of events that a director keeps. It is more than 5,000 real servers cause when they go down
// and come up again. The events take some megabytes.
const Capacity = 1 << 14

// Log keeps the latest events in memory. It is safe for concurrent use.
//
// It has exactly the events after compacted() up to revision, without gaps. Once the ring is full, each new event
// overwrites the oldest one. mu guards everything but capacity.
type Log struct {
	capacity uint64
	// start is the revision before the first event.
	start uint64

	mu sync.Mutex
	// ring has the event of each revision at index(revision). It grows up to capacity.
	ring []spec.Event
	// revision is the revision of the last event.
	revision uint64
	// more is closed by the next Publish. It is nil if there are no waiters.
	more chan struct{}
}

// New returns an empty Log that keeps the last capacity events, at least 1. The first event gets revision+1.
func New(capacity int, revision uint64) *Log {
	return &Log{capacity: uint64(max(capacity, 1)), start: revision, revision: revision}
}

// Publish adds events and wakes readers. It never blocks. An event without a time gets the current one.
func (l *Log) Publish(events ...spec.Event) {
	if len(events) == 0 {
		return
	}

	now := time.Now().Round(0)
	l.mu.Lock()
	defer l.mu.Unlock()

	for _, e := range events {
		l.revision++
		e.Revision = l.revision
		e.Reason = strings.ToValidUTF8(e.Reason, "\uFFFD") // the text may come from a real server
		if e.Time.IsZero() {
			e.Time = now
		}

		if i := l.index(e.Revision); i == len(l.ring) {
			l.ring = append(l.ring, e)
		} else {
			l.ring[i] = e
		}
	}

	if l.more != nil {
		close(l.more)
		l.more = nil
	}
}

// Snapshot returns all kept events in order, and the last revision, for the next process.
func (l *Log) Snapshot() (events []spec.Event, revision uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for r := l.compacted() + 1; r <= l.revision; r++ {
		events = append(events, l.ring[l.index(r)])
	}
	return events, l.revision
}

// Restore inserts the events of an earlier process before those of this one, which get new revisions. Call it before the first Read.
func (l *Log) Restore(earlier []spec.Event, revision uint64) {
	own, _ := l.Snapshot()

	l.mu.Lock()
	earlier = earlier[max(0, len(earlier)-int(l.capacity)):]
	l.ring = slices.Clone(earlier)
	l.revision = revision
	l.start = revision - uint64(len(earlier))
	l.mu.Unlock()

	l.Publish(own...)
}

// maxRead bounds the number of events that Read returns, and so how long it holds the lock.
const maxRead = 256

// Read returns the next events after a revision, in order and without gaps. If there are none, more is closed as soon
// as there are. ok is false if the revision is unknown, or if events after it are gone.
func (l *Log) Read(after uint64) (events []spec.Event, more <-chan struct{}, ok bool) {
	l.mu.Lock()
	defer l.mu.Unlock()

	if after < l.compacted() || after > l.revision {
		return nil, nil, false
	}
	if after == l.revision {
		if l.more == nil {
			l.more = make(chan struct{})
		}
		return nil, l.more, true
	}

	for r := after + 1; r <= min(l.revision, after+maxRead); r++ {
		events = append(events, l.ring[l.index(r)])
	}
	return events, nil, true
}

// Since returns the events of one type since a time, newest first. It only searches events since then.
func (l *Log) Since(from time.Time, of spec.EventType) []spec.Event {
	l.mu.Lock()
	defer l.mu.Unlock()

	var found []spec.Event
	for r := l.revision; r > l.compacted(); r-- {
		e := l.ring[l.index(r)]
		if e.Time.Before(from) {
			break
		}
		if e.Type == of {
			found = append(found, e)
		}
	}
	return found
}

// Status returns the range of revisions that Read accepts.
func (l *Log) Status() spec.EventsStatus {
	l.mu.Lock()
	defer l.mu.Unlock()
	return spec.EventsStatus{Revision: l.revision, Compacted: l.compacted()}
}

// compacted returns the revision of the last event that is gone.
func (l *Log) compacted() uint64 { return l.revision - uint64(len(l.ring)) }

// index returns the position of a revision in the ring.
func (l *Log) index(revision uint64) int { return int((revision - l.start - 1) % l.capacity) }
