package stacks

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

const (
	requestPace    = 25 * time.Millisecond
	requestTimeout = time.Second
	statusPace     = time.Second
)

// lastID makes each write unique.
var lastID atomic.Int64

// request sends one request.
func request(ctx context.Context, session Session) (response, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()

	id := int(lastID.Add(1))
	server, err := session.Request(ctx, id)
	return response{id: id, at: time.Now(), server: server}, err
}

// observer records a history until stop. It only appends, so a copy of the history stays valid.
type observer struct {
	stop func()

	mu      sync.Mutex
	history history
}

func observe(ctx context.Context, s *Site, session Session) *observer {
	ctx, cancel := context.WithCancel(ctx)
	var tasks sync.WaitGroup
	o := &observer{history: history{began: time.Now()}, stop: func() {
		cancel()
		tasks.Wait()
	}}

	tasks.Go(func() { o.sendRequests(ctx, session) })
	if s.UsesAgent {
		tasks.Go(func() { o.readStatus(ctx, s.Directors[1]) })
	}
	return o
}

func (o *observer) sendRequests(ctx context.Context, session Session) {
	defer session.Close()

	for lab.Sleep(ctx, requestPace) == nil {
		r, err := request(ctx, session)

		o.mu.Lock()
		if err == nil {
			o.history.responses = append(o.history.responses, r)
		} else {
			o.history.failures++
		}
		o.mu.Unlock()
	}
}

func (o *observer) readStatus(ctx context.Context, n *Node) {
	for lab.Sleep(ctx, statusPace) == nil {
		status := n.Status(ctx)
		o.mu.Lock()
		o.history.statuses = append(o.history.statuses, status)
		o.mu.Unlock()
	}
}

func (o *observer) soFar() history {
	o.mu.Lock()
	defer o.mu.Unlock()

	o.history.ended = time.Now()
	return o.history
}
