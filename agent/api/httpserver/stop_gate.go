package httpserver

import (
	"context"
	"net/http"
	"sync"
	"time"
)

// stopContextKey is the key of a context that is done once the request's StopGate has closed.
type stopContextKey struct{}

// StopGate ends the API of a stopping agent, except for the requests that must work until it has stopped.
//
// A gate closes once. mu ensures that no request joins inFlight after that.
type StopGate struct {
	isExempt func(*http.Request) bool

	mu       sync.Mutex
	open     context.Context
	cancel   context.CancelFunc
	inFlight sync.WaitGroup
}

// NewStopGate returns an open gate. Exempt requests pass even after it has closed.
func NewStopGate(isExempt func(*http.Request) bool) *StopGate {
	open, cancel := context.WithCancel(context.Background())
	return &StopGate{isExempt: isExempt, open: open, cancel: cancel}
}

// Handler puts next behind the gate.
func (g *StopGate) Handler(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if g.isExempt(r) {
			next.ServeHTTP(w, r)
			return
		}

		if !g.enter() {
			abortAtShutdown(r.Context())
		}
		defer g.inFlight.Done()

		next.ServeHTTP(w, r.WithContext(context.WithValue(r.Context(), stopContextKey{}, g.open)))
	})
}

// abortAtShutdown leaves a request without a response, and does not return. The client then finds the director unreachable,
// and still has its retries for an agent that restarts.
func abortAtShutdown(request context.Context) {
	ctx, cancel := UntilShutdown(request)
	defer cancel()

	<-ctx.Done()
	panic(http.ErrAbortHandler)
}

func (g *StopGate) enter() bool {
	g.mu.Lock()
	defer g.mu.Unlock()

	if g.open.Err() != nil {
		return false
	}
	g.inFlight.Add(1)
	return true
}

// Close blocks new requests, ends those that wait for events, and gives the others some time to finish.
func (g *StopGate) Close() {
	g.mu.Lock()
	g.cancel()
	g.mu.Unlock()

	finished := make(chan struct{})
	go func() {
		g.inFlight.Wait()
		close(finished)
	}()

	select {
	case <-finished:
	case <-time.After(ShutdownTimeout):
	}
}
