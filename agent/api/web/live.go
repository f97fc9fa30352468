package web

import (
	"context"
	"fmt"
	"net/http"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/api/compression"
	response "github.com/lvs-director/terraform-provider-lvs/agent/api/problem"
	"github.com/lvs-director/terraform-provider-lvs/agent/support/housekeeping"
	"github.com/lvs-director/terraform-provider-lvs/agent/support/quota"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving/rules"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// livePath is the path of the page's update stream.
const livePath = assetPrefix + "live"

const (
	// maxViewers limits the open pages. Each holds a connection and the last state that it was sent.
	maxViewers = 32
	// guaranteedViewers is how many pages each credential can open even at that limit.
	guaranteedViewers = 4
	// frameInterval is the minimum time between messages, which coalesces bursts of events.
	frameInterval = 150 * time.Millisecond
	// heartbeat is the keepalive interval. The page gives up after three missed heartbeats.
	heartbeat = 2 * time.Second
	// sendTimeout bounds one message to a slow reader.
	sendTimeout = 10 * time.Second
)

// Source provides the status of the cluster.
type Source interface {
	// Follow keeps the status up to date until leave is called.
	Follow() (leave func())
	// Picture returns the latest status, and a channel that is closed when it changes.
	Picture() (spec.Cluster, <-chan struct{})
}

// Live streams updates to open pages.
type Live struct {
	source Source
	// untilShutdown returns a context that is canceled with the request, or when the server shuts down.
	untilShutdown func(context.Context) (context.Context, context.CancelFunc)
	viewers       *quota.Pool

	mu sync.Mutex
	// drawn caches the page state, which all open pages share. drawnFor identifies its status by that status's change channel.
	drawn    *pageState
	drawnFor <-chan struct{}
	memo     *history
}

// NewLive returns a Live that streams from source.
func NewLive(source Source, untilShutdown func(context.Context) (context.Context, context.CancelFunc)) *Live {
	return &Live{source: source, untilShutdown: untilShutdown, viewers: quota.NewPool(maxViewers, guaranteedViewers), memo: newHistory()}
}

// Handler serves the stream to authenticated clients. All other requests go to next.
func (l *Live) Handler(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != livePath || r.Method != http.MethodGet {
			next.ServeHTTP(w, r)
			return
		}

		account := quota.AccountOf(r.Context())
		if !l.viewers.TryAcquire(account, 1) {
			// The page takes 429 for rejected credentials, and 503 for an outage, which is what a proxy means by it.
			response.Write(w, http.StatusConflict, fmt.Sprintf("%d status pages are already open: close one", maxViewers))
			return
		}
		defer l.viewers.Release(account, 1)

		l.serve(w, r)
	})
}

// serve sends the full state and then updates, until the client disconnects or the server shuts down.
func (l *Live) serve(w http.ResponseWriter, r *http.Request) {
	ctx, done := l.untilShutdown(r.Context())
	defer done()
	leave := l.source.Follow()
	defer leave()

	setSecurityHeaders(w.Header())
	w.Header().Set("Content-Type", "text/event-stream")
	w.Header().Set("Cache-Control", "no-store")
	w.Header().Set("X-Accel-Buffering", "no") // otherwise nginx buffers the stream
	out := &sender{body: compression.NewWriter(w, r), control: http.NewResponseController(w)}

	beat := housekeeping.Next(heartbeat)
	// The first heartbeat confirms to the page that it is authenticated, and sets its clock.
	if out.send(heartbeatMessage()) != nil {
		return
	}

	var before *pageState
	for {
		now, changed := l.pageState()
		if now != nil && now != before {
			text := now.since(before)
			before = now
			if text != "" && out.send(text) != nil {
				return
			}
		}

		select {
		case <-ctx.Done():
			return
		case <-changed:
			goroutine.Sleep(ctx, frameInterval)
		case <-beat:
			beat = housekeeping.Next(heartbeat)
			if out.send(heartbeatMessage()) != nil {
				return
			}
		}
	}
}

// heartbeatMessage returns a comment for the event stream. It has the Unix time in milliseconds, from which the page computes
// ages, because the viewer's clock may be wrong.
func heartbeatMessage() string { return fmt.Sprintf(":%d\n\n", time.Now().UnixMilli()) }

// pageState returns the current page state, or nil before the first responses.
func (l *Live) pageState() (*pageState, <-chan struct{}) {
	l.mu.Lock()
	defer l.mu.Unlock()

	seen, changed := l.source.Picture()
	if changed != l.drawnFor {
		l.drawnFor = changed
		l.drawn = nil
		if len(seen.Directors) > 0 {
			if seen.Serving == nil {
				seen.Serving = rules.Report(seen.Directors)
			}
			l.drawn = draw(seen, l.memo, time.Now())
		}
	}
	return l.drawn, changed
}

// sender writes and flushes messages to a client.
type sender struct {
	body    *compression.Writer
	control *http.ResponseController
}

func (s *sender) send(text string) error {
	_ = s.control.SetWriteDeadline(time.Now().Add(sendTimeout)) // fails for a writer without deadlines, as in tests
	if _, err := s.body.WriteString(text); err != nil {
		return err
	}

	err := s.body.Flush()
	_ = s.control.SetWriteDeadline(time.Time{}) // HTTP/2 resets a stream at its deadline, even while idle
	return err
}
