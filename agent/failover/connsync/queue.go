package connsync

import (
	"slices"
	"time"
)

const (
	// maxQueued bounds the bytes of the sync messages that wait for the conntrack table: about 100,000 IPv4 records.
	maxQueued = 4 << 20
	// maxReused is the size above which a queue releases its memory.
	maxReused = 256 << 10
)

// queue has the translations that are to be copied. It keeps netlink calls away from the goroutines that receive.
//
// outgoing has at most one record of each connection, at the index that positions has for its key. Its other items are nil.
type queue struct {
	outgoing  []record
	positions map[key]position
	incoming  []control

	// storage is the block that has the latest records, and size is what all messages have reserved.
	storage []byte
	size    int
	// since is when the first message arrived.
	since time.Time
}

type position struct {
	index uint32
	// uncopied means that no peer has an entry for the connection yet.
	uncopied bool
}

func newQueue() *queue { return &queue{positions: map[key]position{}} }

// reserve reports whether a message fits.
func (q *queue) reserve(size int) bool {
	if q.size+size > maxQueued {
		return false
	}

	if q.size == 0 {
		q.since = time.Now()
	}
	q.size += size
	return true
}

// keep returns a copy that is valid until the next reset.
func (q *queue) keep(records []byte) []byte {
	// Growing the block would copy records that still refer to the old one.
	const blockSize = 32 << 10
	if len(q.storage)+len(records) > cap(q.storage) {
		q.storage = make([]byte, 0, blockSize)
	}

	start := len(q.storage)
	q.storage = append(q.storage, records...)
	return slices.Clip(q.storage[start:])
}

// addOutgoing queues a record that this host has sent, and that the cache has not observed yet.
func (q *queue) addOutgoing(r record, c *cache) {
	k := r.key()
	switch at, queued := q.positions[k]; {
	case !queued:
		_, known := c.index[k]
		q.positions[k] = position{index: uint32(len(q.outgoing)), uncopied: !known && r.isOpen()}
		q.outgoing = append(q.outgoing, q.keep(r))
	case at.uncopied && r.hasEnded():
		// A failover cannot break this connection, and no peer has an entry to close.
		q.outgoing[at.index] = nil
		delete(q.positions, k)
	default:
		q.outgoing[at.index] = q.keep(r)
	}
}

// addIncoming queues a peer's message.
func (q *queue) addIncoming(c control) {
	c.records = q.keep(c.records)
	q.incoming = append(q.incoming, c)
}

// overdue returns the stages whose messages have waited for longer than maxLag.
func (q *queue) overdue() (late stages) {
	if time.Since(q.since) <= maxLag {
		return 0
	}

	if len(q.positions) > 0 {
		late |= sendingPorts
	}
	if len(q.incoming) > 0 {
		late |= receiving
	}
	return late
}

func (q *queue) reset() {
	if q.size > maxReused {
		*q = *newQueue()
		return
	}

	clear(q.outgoing)
	clear(q.positions)
	clear(q.incoming)
	*q = queue{outgoing: q.outgoing[:0], positions: q.positions, incoming: q.incoming[:0], storage: q.storage[:0]}
}
