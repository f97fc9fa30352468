package httpapi

import (
	"context"
	"net/http"
	"sync"
	"time"
)

// stopContextKey is the key of a context that is done once the request's StopGate has closed.
type stopContextKey struct{}

// StopGate ends the API of a stopping agent, except for reads of the election. Partners that receive no adverts follow the
// holder through those, so they must work without interruption until VRRP has resigned.
//
// A snapshot that is read for a report passes too, because the holder serves clients while it hands its connections over. Other
// readers would decide by it, and must not count on a director that is about to leave.
//
// A gate closes once. mu ensures that no request joins inFlight after that.
type StopGate struct {
	mu       sync.Mutex
	open     context.Context
	cancel   context.CancelFunc
	inFlight sync.WaitGroup
}

// NewStopGate returns an open gate.
func NewStopGate() *StopGate {
	open, cancel := context.WithCancel(context.Background())
	return &StopGate{open: open, cancel: cancel}
}

// Handler puts next behind the gate.
func (g *StopGate) Handler(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		isReport := r.URL.Path == snapshotPath && r.Header.Get("For-Report") == "true"
		if r.URL.Path == electionPath || isReport {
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
	case <-time.After(shutdownTimeout):
	}
}
