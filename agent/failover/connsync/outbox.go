package connsync

import (
	"bufio"
	"context"
	"encoding/binary"
	"errors"
	"math"
	"sync"
	"time"
)

// A stream is a series of frames, each with one message:
//
//	length:u16 message
//
// An empty frame stands for messages that the reader was too slow for.
const (
	frameHeader = 2
	// outboxSize holds about 100,000 IPv4 records.
	outboxSize = 4 << 20
	// Below that size, the outbox grows to hold the frames of at least backlogTime. A reader that stalls gives up long before.
	backlogTime = time.Minute
	// maxBatch bounds what a reader takes at a time. Any frame fits.
	maxBatch = frameHeader + math.MaxUint16
)

// ErrNotOffered means that a director derives no connection sync at the moment.
var ErrNotOffered = errors.New("this director derives no connection sync")

// outbox has the latest frames for all readers. It never waits for one, and its memory does not depend on their number.
//
// Positions count the bytes that were ever added. The ring has those from first to end, and every reader is at the start of a frame.
type outbox struct {
	mu         sync.Mutex
	ring       []byte
	limit      int
	first, end uint64
	// recent is the number of bytes since a time less than backlogTime ago.
	recent      int
	recentSince time.Time
	// added is closed by the next frame. It is nil while no reader waits.
	added  chan struct{}
	closed bool
	// lastRead is when a reader last took frames, or was last expected to begin.
	lastRead time.Time
}

func newOutbox(limit int) *outbox { return &outbox{limit: limit} }

func (o *outbox) add(message []byte) {
	o.mu.Lock()
	defer o.mu.Unlock()

	o.reserve(frameHeader + len(message))

	var header [frameHeader]byte
	binary.BigEndian.PutUint16(header[:], uint16(len(message)))
	o.write(header[:])
	o.write(message)
	o.wakeReaders()
}

// close ends each stream once its reader has got everything.
func (o *outbox) close() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.closed = true
	o.wakeReaders()
}

// expectReader notes that a partner is likely to open a stream now.
func (o *outbox) expectReader() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.lastRead = time.Now()
}

// mayBeRead is false once nobody takes the hellos.
func (o *outbox) mayBeRead() bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return time.Since(o.lastRead) < Discovery
}

func (o *outbox) wakeReaders() {
	if o.added != nil {
		close(o.added)
		o.added = nil
	}
}

// reserve keeps the ring at twice the size of the recent frames, so that it also has those of the period before.
func (o *outbox) reserve(size int) {
	if time.Since(o.recentSince) >= backlogTime {
		o.recent, o.recentSince = 0, time.Now()
	}
	o.recent += size
	if len(o.ring) >= min(2*o.recent, o.limit) {
		return
	}

	var content []byte
	if o.end > o.first {
		content = o.appendAt(nil, o.first, int(o.end-o.first))
	}
	o.ring, o.end = make([]byte, min(4*o.recent, o.limit)), o.first
	o.write(content)
}

func (o *outbox) write(b []byte) {
	n := copy(o.ring[o.offset(o.end):], b)
	copy(o.ring, b[n:])

	o.end += uint64(len(b))
	if size := uint64(len(o.ring)); o.end-o.first > size {
		o.first = o.end - size
	}
}

// appendAt appends size bytes from a position on.
func (o *outbox) appendAt(b []byte, position uint64, size int) []byte {
	tail := o.ring[o.offset(position):]
	n := min(size, len(tail))
	return append(append(b, tail[:n]...), o.ring[:size-n]...)
}

func (o *outbox) offset(position uint64) uint64 { return position % uint64(len(o.ring)) }

// Stream is what one partner reads. It is not safe for concurrent use.
type Stream struct {
	outbox   *outbox
	position uint64
	batch    []byte
	ended    bool
}

func (o *outbox) newStream() *Stream {
	o.mu.Lock()
	defer o.mu.Unlock()
	return &Stream{outbox: o, position: o.end}
}

// Next waits for frames, which are valid until the next call. It returns nil once the session has ended or the context is done.
func (s *Stream) Next(ctx context.Context) []byte {
	for !s.ended {
		// One more batch has the last messages of a session that ends with the agent.
		s.ended = ctx.Err() != nil

		added := s.take()
		if len(s.batch) > 0 {
			return s.batch
		}
		if added == nil {
			break
		}

		select {
		case <-added:
		case <-ctx.Done():
		}
	}
	return nil
}

// take fills the batch. If there is nothing to read, it returns what to wait for, or nil at the end.
func (s *Stream) take() (added <-chan struct{}) {
	o := s.outbox
	o.mu.Lock()
	defer o.mu.Unlock()

	s.batch, o.lastRead = s.batch[:0], time.Now()
	if isOvertaken := s.position < o.first; isOvertaken {
		s.position = o.end
		s.batch = binary.BigEndian.AppendUint16(s.batch, 0)
	}

	for s.position < o.end {
		var header [frameHeader]byte
		size := frameHeader + int(binary.BigEndian.Uint16(o.appendAt(header[:0], s.position, frameHeader)))
		if len(s.batch)+size > maxBatch {
			break
		}
		s.batch = o.appendAt(s.batch, s.position, size)
		s.position += uint64(size)
	}

	if len(s.batch) > 0 || o.closed {
		return nil
	}
	if o.added == nil {
		o.added = make(chan struct{})
	}
	return o.added
}

// readFrame returns the next message of a stream, which is valid until the next call. r must buffer maxBatch bytes.
func readFrame(r *bufio.Reader) ([]byte, error) {
	header, err := r.Peek(frameHeader)
	if err != nil {
		return nil, err
	}

	frame, err := r.Peek(frameHeader + int(binary.BigEndian.Uint16(header)))
	if err != nil {
		return nil, err
	}
	_, err = r.Discard(len(frame))
	return frame[frameHeader:], err
}
