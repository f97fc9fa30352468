package connsync

import (
	"bytes"
	"slices"
	"time"
)

// MaxRecords bounds the cache. UDP flows, which are cheap to create, get at most half of it.
const MaxRecords = 500_000

// bytesPerRecord bounds the average size of the records. Only the data of a persistence engine, or a faulty peer, makes one larger.
const bytesPerRecord = 128

// cache has the latest record of each open connection. A record keeps its slot, so a peer can read the cache piece by
// piece while it changes. Times count from the start of the session.
//
// Each slot either has a record and is in index, or is empty and in free. session.mu guards the cache.
type cache struct {
	limit int
	slots []slot
	index map[key]uint32
	free  []uint32
	// flows counts the records of UDP flows.
	flows int
	// size and overtakenSize are the bytes of the records in slots and in overtaken.
	size, overtakenSize int
	// overflowed is when a record last did not fit, or 0.
	overflowed time.Duration

	// While the director learns, closed has the connections that were seen to close, and overtaken the latest records of
	// those that changed after they were replayed. Otherwise both are nil.
	closed    map[key]struct{}
	overtaken map[key]record
	// round counts the times that the director has begun to learn.
	round uint32
}

type slot struct {
	record  record
	expires time.Duration
	// reported and replayed are the rounds in which the record last came from a kernel, and from a peer's cache.
	reported, replayed uint32
	// received means that another host has reported the record to this host's backup daemon.
	received bool
	// inherited means that this host knows the connection from another one, even if it has forwarded it since.
	inherited bool
}

func newCache(limit int) *cache { return &cache{limit: limit, index: map[key]uint32{}} }

// observe takes a record from a kernel, which is newer than any other, or from an agent that has seen a SYN.
func (c *cache) observe(r record, how Arrival, now time.Duration) {
	if c.isPastHandshake(r) {
		return
	}

	k := r.key()
	i, known := c.index[k]

	// The replayed record may reach the kernel after this newer one, which then has to be sent again.
	_, alreadyOvertaken := c.overtaken[k]
	justReplayed := known && c.overtaken != nil && c.slots[i].replayed == c.round
	if alreadyOvertaken || justReplayed {
		c.noteOvertaken(k, r)
	}

	inherited := how == Received
	if known {
		inherited = inherited || c.slots[i].inherited
		c.remove(k, i)
	}
	switch {
	case r.isOpen():
		c.add(k, slot{record: r, expires: now + r.timeout(), reported: c.round, received: how == Received, inherited: inherited}, now)
	case c.closed != nil && len(c.closed) < c.limit:
		c.closed[k] = struct{}{}
	}
}

func (c *cache) noteOvertaken(k key, r record) {
	size := c.overtakenSize + len(r) - len(c.overtaken[k])
	if c.hasRoomFor(size) {
		c.overtaken[k], c.overtakenSize = slices.Clone(r), size
	}
}

func (c *cache) hasRoomFor(size int) bool { return size <= c.limit*bytesPerRecord }

// isPastHandshake reports whether the record of a SYN is late: a kernel has reported the connection as established.
func (c *cache) isPastHandshake(r record) bool {
	if !r.isHandshake() {
		return false
	}
	i, known := c.index[r.key()]
	return known && !c.slots[i].record.isHandshake() && bytes.Equal(c.slots[i].record[addressesAt:], r[addressesAt:])
}

// isLatest reports whether a record is the last one seen of its connection.
func (c *cache) isLatest(r record) bool {
	i, known := c.index[r.key()]
	return known && bytes.Equal(c.slots[i].record, r)
}

// replay takes a record from a peer's cache. It returns false if this director knows the same or a newer state.
func (c *cache) replay(r record, now time.Duration) (news bool) {
	k := r.key()
	if _, closed := c.closed[k]; closed || !r.isOpen() {
		return false
	}

	inherited := true
	if i, known := c.index[k]; known {
		// The peer wins only if it has received an update for the connection while this director was cut off.
		const skew = 3 * time.Second
		s := c.slots[i]
		seenThisRound := s.reported == c.round || s.replayed == c.round
		peerIsNewer := now+r.timeout() >= s.expires+skew

		// The template of a restarted agent may come from its own kernel, which has missed the client's move.
		isCurrent := seenThisRound && !c.reassigns(r, now)
		if isCurrent || !peerIsNewer {
			return false
		}
		inherited = s.inherited
		c.remove(k, i)
	}

	c.add(k, slot{record: r, expires: now + r.timeout(), replayed: c.round, inherited: inherited}, now)
	return true
}

// replayOwn returns the records of some connections, and treats them as replayed from now on.
func (c *cache) replayOwn(keys map[key]struct{}, now time.Duration) (records []record) {
	for k := range keys {
		if i, open := c.index[k]; open && c.slots[i].expires > now {
			c.slots[i].replayed = c.round
			records = append(records, record(c.slots[i].record.appendTo(nil, c.slots[i].expires-now)))
		}
	}
	return records
}

// receivedKeys returns the received connections in a number of slots, and the slot to continue with.
func (c *cache) receivedKeys(first uint32) (keys map[key]struct{}, next uint32) {
	keys = map[key]struct{}{}
	for next = first; int64(next) < int64(len(c.slots)); next++ {
		if next-first == slotsPerLock {
			return keys, next
		}
		if s := c.slots[next]; s.received {
			keys[s.record.key()] = struct{}{}
		}
	}
	return keys, endOfCache
}

// knows reports whether the cache has a connection, or has seen it close.
func (c *cache) knows(r record) bool {
	_, open := c.index[r.key()]
	_, closed := c.closed[r.key()]
	return open || closed
}

func (c *cache) add(k key, s slot, now time.Duration) {
	tooManyFlows := s.record.isDatagramFlow() && c.flows >= c.limit/2
	if len(c.index) >= c.limit || tooManyFlows || !c.hasRoomFor(c.size+len(s.record)) {
		c.overflowed = max(now, 1)
		return
	}

	if s.record.isDatagramFlow() {
		c.flows++
	}

	c.size += len(s.record)
	i := c.takeSlot()
	s.record = append(c.slots[i].record, s.record...)
	c.slots[i] = s
	c.index[k] = i
}

// takeSlot returns an empty slot.
func (c *cache) takeSlot() uint32 {
	if n := len(c.free); n > 0 {
		i := c.free[n-1]
		c.free = c.free[:n-1]
		return i
	}

	// append alone grows a large slice in small steps, which leaves four times its size as garbage.
	n := len(c.slots)
	if n == cap(c.slots) {
		c.slots = slices.Grow(c.slots, min(n, c.limit-n))
	}
	c.slots = append(c.slots, slot{})
	return uint32(n)
}

func (c *cache) remove(k key, i uint32) {
	if c.slots[i].record.isDatagramFlow() {
		c.flows--
	}
	delete(c.index, k)
	c.size -= len(c.slots[i].record)

	// The next record reuses the memory, unless it could hold far more than size accounts for.
	spare := c.slots[i].record[:0]
	if cap(spare) > bytesPerRecord {
		spare = nil
	}
	c.slots[i] = slot{record: spare}
	c.free = append(c.free, i)
}

// expire removes the records whose time is up.
func (c *cache) expire(now time.Duration) {
	for i, s := range c.slots {
		if len(s.record) > 0 && s.expires <= now {
			c.remove(s.record.key(), uint32(i))
		}
	}

	// Release the memory of a peak.
	if len(c.index) == 0 {
		c.slots, c.free = nil, nil
		c.index = map[key]uint32{}
	}
}

// read returns one message's worth of records from a slot on, each with the time that it has left.
func (c *cache) read(first uint32, now time.Duration) (records []byte, next uint32) {
	for next = first; int64(next) < int64(len(c.slots)); next++ {
		switch s := c.slots[next]; {
		case len(s.record) == 0 || s.expires <= now:
			continue
		case len(records)+len(s.record) > maxPayload:
			return records, next
		default:
			records = s.record.appendTo(records, s.expires-now)
		}
	}
	return records, endOfCache
}

// beginLearning makes the cache remember what a replay must not overwrite.
func (c *cache) beginLearning() {
	if c.closed == nil {
		c.round++
		c.closed, c.overtaken = map[key]struct{}{}, map[key]record{}
	}
}

func (c *cache) endLearning() { c.closed, c.overtaken, c.overtakenSize = nil, nil, 0 }

// corrections returns the records that may have reached the kernel just before their older, replayed form.
func (c *cache) corrections() (records []record) {
	for _, r := range c.overtaken {
		records = append(records, r)
	}
	return records
}
