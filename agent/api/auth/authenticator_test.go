package auth

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/api/problem"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// anyRead is a Policy without public routes, in which only GET is a read.
type anyRead struct{}

func (anyRead) IsPublic(*http.Request) bool     { return false }
func (anyRead) IsReadOnly(r *http.Request) bool { return r.Method == http.MethodGet }

func (anyRead) AuthorizeWrite(*http.Request, Caller) *problem.Error {
	return problem.New(http.StatusForbidden, "read-only")
}

// fixture is an authenticator in front of a handler that responds with 200.
type fixture struct{ handler http.Handler }

func newFixture(tokens *Tokens, log *slog.Logger) *fixture {
	config := Config{Tokens: tokens, Clients: func() map[string]Scope { return nil }, Policy: anyRead{}, Log: log}
	return &fixture{Handler(config, http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))}
}

// call sends a request. header has names and values in turn.
func (f *fixture) call(t *testing.T, method, path, body string, header ...string) *http.Response {
	t.Helper()
	r := httptest.NewRequest(method, path, strings.NewReader(body))
	for i := 0; i+1 < len(header); i += 2 {
		r.Header.Set(header[i], header[i+1])
	}
	w := httptest.NewRecorder()
	f.handler.ServeHTTP(w, r)
	answer := w.Result()
	t.Cleanup(func() { _ = answer.Body.Close() })
	return answer
}

func (f *fixture) want(t *testing.T, status int, method, path, body string, header ...string) string {
	t.Helper()
	answer := f.call(t, method, path, body, header...)
	data, err := io.ReadAll(answer.Body)
	if err != nil {
		t.Fatal(err)
	}
	if answer.StatusCode != status {
		t.Errorf("%s %s answered %d, want %d: %s", method, path, answer.StatusCode, status, data)
	}
	return string(data)
}

func TestExpiredTokenIsRejected(t *testing.T) {
	t.Parallel()
	tokens, err := ParseTokens([]byte(line("old", "write", "one", "2020-01-01") +
		line("new", "write", "two", "2999-12-31T23:59:59Z")))
	if err != nil {
		t.Fatal(err)
	}
	f := newFixture(tokens, slog.New(slog.DiscardHandler))
	if body := f.want(t, http.StatusUnauthorized, "GET", "/v1/status", "", "Authorization",
		"Bearer one"); !strings.Contains(body, `\"old\" expired on 2020-01-01`) {
		t.Errorf("answered %s", body)
	}
	f.want(t, http.StatusOK, "GET", "/v1/status", "", "Authorization", "Bearer two")
	// A token in the URL would get into logs.
	f.want(t, http.StatusUnauthorized, "GET", "/v1/status?token=two&access_token=two", "")
}

func TestLoopbackRejectsOtherHostNames(t *testing.T) {
	t.Parallel()
	f := newFixture(nil, slog.New(slog.DiscardHandler))
	for host, want := range map[string]int{
		"127.0.0.1:8443": 200, "localhost:8443": 200, "LOCALHOST": 200, "[::1]:8443": 200, "127.0.0.53": 200,
		"evil.example:8443": 421, "192.0.2.1:8443": 421, "localhost.evil.example": 421, "": 421, "[": 421,
	} {
		r := httptest.NewRequest(http.MethodGet, "/v1/status", nil)
		r.Host = host
		r = r.WithContext(context.WithValue(r.Context(), http.LocalAddrContextKey,
			net.Addr(&net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: 8443})))
		w := httptest.NewRecorder()
		f.handler.ServeHTTP(w, r)
		if w.Code != want {
			t.Errorf("host %q answered %d, want %d", host, w.Code, want)
		}
	}
}

func TestRejectedRequestsAreLoggedUpToALimit(t *testing.T) {
	t.Parallel()
	tokens, err := ParseTokens([]byte(line("a", "write", "secret", "")))
	if err != nil {
		t.Fatal(err)
	}
	var log bytes.Buffer
	f := newFixture(tokens, slog.New(slog.NewTextHandler(&log, nil)))
	for range maxLoggedRejections {
		f.want(t, http.StatusUnauthorized, "GET", "/v1/status", "", "Authorization", "Bearer wrong-secret")
	}
	for range 3 {
		answer := f.call(t, "GET", "/v1/status", "", "Authorization", "Bearer wrong-secret")
		if answer.StatusCode != http.StatusTooManyRequests || answer.Header.Get("Retry-After") == "" {
			t.Errorf("answered %d, want 429 with Retry-After", answer.StatusCode)
		}
	}
	f.want(t, http.StatusOK, "GET", "/v1/status", "", "Authorization", "Bearer secret") // one client cannot lock out others
	if got := strings.Count(log.String(), "refused a request"); got != maxLoggedRejections ||
		!strings.Contains(log.String(), "source=192.0.2.1 ") {
		t.Errorf("%d lines: %s", got, log.String())
	}
	if strings.Contains(log.String(), "wrong-secret") {
		t.Error("what was sent is in the log")
	}
}

func TestRejectionsAreCountedByNetworkAndWindow(t *testing.T) {
	t.Parallel()
	f, now := newRejectionCounter(), time.Now()
	for range maxLoggedRejections {
		f.add("2001:db8::1", "", now)
	}
	if f.add("2001:db8::2", "", now) {
		t.Error("another address of the same /64 counts by itself")
	}
	if !f.add("2001:db8:0:1::2", "", now) || !f.add("192.0.2.1", "", now) {
		t.Error("others are counted with it")
	}
	if !f.add("2001:db8::1", "expired-token", now) {
		t.Error("a known credential is counted with unknown ones")
	}
	if !f.add("2001:db8::1", "", now.Add(rejectionWindow)) {
		t.Error("it lasts for ever")
	}
	for n := range 2 * maxSources {
		f.add(fmt.Sprintf("10.%d.%d.%d", n>>16, n>>8&255, n&255), "", now)
	}
	if len(f.bySource) > maxSources {
		t.Errorf("%d sources are remembered", len(f.bySource))
	}
}

func TestEachPartnerHasItsOwnAccount(t *testing.T) {
	t.Parallel()
	if certificateAccount(spec.ReaderName, "192.0.2.11") == certificateAccount(spec.ReaderName, "192.0.2.12") {
		t.Error("two directors share an account")
	}
	if certificateAccount("monitoring", "192.0.2.11") != certificateAccount("monitoring", "192.0.2.12") {
		t.Error("a certificate gets more by changing its address")
	}
}
