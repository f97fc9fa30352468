package connsync

import (
	"context"
	"encoding/binary"
	"maps"
	"slices"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// A server can fail together with the active director, and always does if it is that director. Without sync, the successor would
// reset its clients. With their connections, it would forward them to a dead host until they time out. So derived sync ends the
// connections that it has brought here for such a server.
const (
	// inheritedWatch is how long after a takeover a dead server counts as part of the same failure. It covers slow health checks.
	inheritedWatch = time.Minute
	inheritedPoll  = time.Second
	// A retransmission can save a connection from one closing record, so those are repeated for the survivors.
	closeAttempts, closeInterval = 5, 1500 * time.Millisecond
)

// watchInherited follows up on each takeover, until the context is done.
func (s *session) watchInherited(ctx context.Context) {
	var closing sync.WaitGroup
	defer closing.Wait()

	for {
		select {
		case <-ctx.Done():
			return
		case <-s.tookOver:
		}

		handled := map[spec.ServerKey]bool{}
		for end := time.Now().Add(inheritedWatch); time.Now().Before(end); {
			if gone := s.findGone(ctx, handled); len(gone) > 0 {
				s.endGrace()
				closing.Go(func() { s.closeInherited(ctx, gone) })
			}
			if !sleep(ctx, time.Until(s.nextTick(inheritedPoll))) {
				return
			}
		}
	}
}

// findGone returns the dead servers that are not handled yet, and adds them there.
func (s *session) findGone(ctx context.Context, handled map[spec.ServerKey]bool) map[serverKey]bool {
	servers := s.services.forwardedServers()
	maps.DeleteFunc(servers, func(key spec.ServerKey, _ serverKey) bool { return handled[key] })

	gone := map[serverKey]bool{}
	for _, key := range s.Gone(ctx, slices.Collect(maps.Keys(servers)), s.state().Alone) {
		handled[key] = true
		mark(gone, servers[key])
	}
	return gone
}

func (s *session) closeInherited(ctx context.Context, gone map[serverKey]bool) {
	var closing []record
	for next := uint32(0); next != endOfCache; {
		closing, next = s.takeInherited(closing, next, gone)
	}

	for range closeAttempts {
		if len(closing) == 0 || s.feed(ctx, closing) != nil || !sleep(ctx, closeInterval) {
			return
		}
		closing = s.survivors(closing) // feeding any other would create it again
	}
}

// survivors returns the records of the connections that the kernel has.
func (s *session) survivors(records []record) (left []record) {
	byFlow := map[Flow]record{}
	for _, r := range records {
		byFlow[r.flow()] = r
	}

	began := time.Now()
	for e := range s.Table {
		if time.Since(began) > seedTimeout {
			break
		}
		if r, found := byFlow[Flow{e.Client, e.Virtual}]; found {
			left = append(left, r)
		}
	}
	return left
}

// takeInherited removes the inherited connections of some servers from a part of the cache, and appends their closing records.
func (s *session) takeInherited(closing []record, first uint32, gone map[serverKey]bool) (_ []record, next uint32) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.services.mu.RLock()
	defer s.services.mu.RUnlock()

	for next = first; int64(next) < int64(len(s.cache.slots)); next++ {
		if next-first == slotsPerLock {
			return closing, next
		}
		if slot := s.cache.slots[next]; slot.inherited && slot.record.isTCPConnection() && s.services.goesTo(slot.record, gone) {
			closing = append(closing, slot.record.closed())
			s.cache.remove(slot.record.key(), next)
		}
	}
	return closing, endOfCache
}

func (r record) isTCPConnection() bool { return r.protocol() == unix.IPPROTO_TCP && !r.isTemplate() }

// closed returns a record that makes the kernel forget a connection within a second. A packet before then keeps it for 10 s more.
func (r record) closed() record {
	ended := record(r.withFlags(r.uint32At(flagsAt)|flagInactive).appendTo(nil, time.Second))
	binary.BigEndian.PutUint16(ended[stateAt:], tcpClosed)
	return ended
}
