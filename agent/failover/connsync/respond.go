package connsync

import (
	"context"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
)

// requests has the latest unanswered request of each peer, oldest first. A peer repeats its request when a busy director
// is slow, and a response to each repeat would make it slower still. session.mu guards it.
type requests struct {
	pending []control
	wake    chan struct{}
}

func (r *requests) indexOf(from peerID) int {
	return slices.IndexFunc(r.pending, func(c control) bool { return c.from == from })
}

func (r *requests) add(c control) {
	if i := r.indexOf(c.from); i >= 0 {
		r.pending[i] = c
		return
	}

	r.pending = append(r.pending, c)
	goroutine.Wake(r.wake)
}

// serveRequests responds to the peers until the context is done.
func (s *session) serveRequests(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-s.requests.wake:
		}

		s.mu.Lock()
		pending := s.requests.pending
		s.requests.pending = nil
		s.mu.Unlock()

		for _, c := range pending {
			s.respond(ctx, c)
		}
	}
}

// respond sends up to window chunks of the cache for a request. It reads conntrack without the lock, which hellos and the
// status need.
func (s *session) respond(ctx context.Context, c control) {
	for i := 1; i <= window && c.first != endOfCache; i++ {
		response := control{kind: chunk, from: s.id, to: c.from, first: c.first}

		s.mu.Lock()
		response.records, response.next = s.cache.read(c.first, s.now())
		superseded := s.requests.indexOf(c.from) >= 0
		s.mu.Unlock()

		if i == window || response.next == endOfCache {
			response.kind = lastChunk
		}

		var err error
		response.sourcePorts, err = s.sourcePorts(ctx, response.records)
		s.noteConntrackError(sendingPorts, err)

		// The peer repeats a request whose response is lost.
		if s.network.Send(response.encode(s.syncID)) != nil || superseded {
			return
		}
		c.first = response.next
	}
}
