package httpserver

import (
	"context"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"
)

func TestClosedStopGateServesOnlyExemptRequests(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		path  string
		waits time.Duration
	}{
		{"/exempt", 0},
		{"/other", time.Minute},
	} {
		synctest.Test(t, func(t *testing.T) {
			gate := NewStopGate(func(r *http.Request) bool { return r.URL.Path == "/exempt" })
			gate.Close()

			serving, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			request := httptest.NewRequestWithContext(context.WithValue(t.Context(), serverContextKey{}, serving), http.MethodGet, c.path, nil)

			began := time.Now()
			defer func() {
				if aborted, took := recover() != nil, time.Since(began); aborted != (c.waits > 0) || took != c.waits {
					t.Errorf("%+v took %s, aborted: %t", c, took, aborted)
				}
			}()
			gate.Handler(http.NotFoundHandler()).ServeHTTP(httptest.NewRecorder(), request)
		})
	}
}

func TestStopGateWaitsOnlyForRequestsThatFinish(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		handler http.HandlerFunc
		waits   time.Duration
	}{
		"slow":  {func(http.ResponseWriter, *http.Request) { time.Sleep(time.Second) }, time.Second},
		"stuck": {func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }, ShutdownTimeout},
		"waiting for events": {func(_ http.ResponseWriter, r *http.Request) {
			ctx, cancel := UntilShutdown(r.Context())
			defer cancel()
			<-ctx.Done()
		}, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			gate := NewStopGate(func(r *http.Request) bool { return r.URL.Path == "/exempt" })
			go gate.Handler(c.handler).ServeHTTP(httptest.NewRecorder(), httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/", nil))
			synctest.Wait()

			began := time.Now()
			gate.Close()
			if took := time.Since(began); took != c.waits {
				t.Errorf("%s: Close took %s, want %s", name, took, c.waits)
			}
		})
	}
}
