package limits

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/agent/api/problem"
)

func TestOverloadReturns503AndHealthProbesWork(t *testing.T) {
	t.Parallel()
	const maxBody = 1 << 20
	isHealthProbe := func(r *http.Request) bool { return r.URL.Path == "/livez" }
	inFlight, proceed := make(chan struct{}), make(chan struct{})
	handler := Requests(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if !isHealthProbe(r) {
			inFlight <- struct{}{}
			<-proceed
		}
	}), maxBody, isHealthProbe)
	var requests sync.WaitGroup
	send := func(path string, body io.Reader) *httptest.ResponseRecorder {
		w := httptest.NewRecorder()
		handler.ServeHTTP(w, httptest.NewRequest(http.MethodPut, path, body))
		return w
	}
	begin := func(n int, body func() io.Reader) {
		for range n {
			requests.Go(func() { send("/v1/virtual-servers/web/real-servers", body()) })
			<-inFlight
		}
	}
	rejected := func(what string, body io.Reader) {
		t.Helper()
		if w := send("/v1/virtual-servers/web/real-servers", body); w.Code != http.StatusServiceUnavailable ||
			w.Header().Get("Retry-After") != "1" || w.Header().Get("Content-Type") != problem.MediaType {
			t.Errorf("%s was answered %d %v", what, w.Code, w.Header())
		}
	}
	unsized := func() io.Reader { return io.MultiReader() } // of unknown length
	begin(MaxLargeRequests, unsized)
	rejected("another that may be large", unsized())
	rejected("another that is large", strings.NewReader(strings.Repeat("x", maxBody+1)))
	begin(MaxRequests-MaxLargeRequests, func() io.Reader { return strings.NewReader("") })
	rejected("one more", strings.NewReader(""))
	if w := send("/livez", nil); w.Code != http.StatusOK {
		t.Errorf("/livez answered %d", w.Code)
	}
	close(proceed)
	requests.Wait()
	requests.Go(func() { <-inFlight })
	if w := send("/", nil); w.Code != http.StatusOK {
		t.Errorf("after it all answered %d", w.Code)
	}
	requests.Wait()
}
