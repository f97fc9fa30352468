package httpapi

import (
	"bytes"
	"context"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/lvs-director/terraform-provider-lvs/agent/api/auth"
	"github.com/lvs-director/terraform-provider-lvs/agent/api/limits"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/store"
)

func TestClientCertificatesHaveTheScopesOfTheirNames(t *testing.T) {
	t.Parallel()
	tokens, err := auth.ParseTokens([]byte(line("a", "write", "secret", "")))
	if err != nil {
		t.Fatal(err)
	}
	clients := map[string]auth.Scope{"terraform": auth.ScopeWrite, "monitoring": auth.ScopeRead}
	for name, tt := range map[string]struct {
		name, method string
		clients      map[string]auth.Scope
		tokens       *auth.Tokens
		token        string
		want         int
	}{
		"writer writes": {name: "terraform", method: "PUT", clients: clients, want: 201},
		"reader reads":  {name: "monitoring", method: "GET", clients: clients, want: 404},
		"reader writes": {name: "monitoring", method: "PUT", clients: clients, want: 403},
		"unknown name":  {name: "mallory", method: "GET", clients: clients, want: 403},
		"unknown name with a token": {name: "mallory", method: "PUT", clients: clients, tokens: tokens,
			token: "secret", want: 201},
		"unknown name where tokens count": {name: "mallory", method: "GET", clients: clients, tokens: tokens,
			want: 401},
		"terraform writes without a list": {name: "terraform", method: "PUT", want: 201},
		"another reads without a list":    {name: "mallory", method: "GET", want: 404},
		"another writes without a list":   {name: "mallory", method: "PUT", want: 403},
		"no name at all":                  {name: "", method: "GET", clients: clients, want: 403},
		"reader asks for the whole state": {name: "monitoring", method: "GET /v1/backup", clients: clients, want: 403},
		"page in the writer's browser":    {name: "terraform", method: "POST", clients: clients, want: 403},
		"reader asks for heads":           {name: "monitoring", method: "HEAD", clients: clients, want: 404},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newFixture(t)
			// The fixture has its own authenticator, which must not judge the certificate again.
			routes := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				r.TLS = nil
				f.handler.ServeHTTP(w, r)
			})
			handler := Authenticate(routes, tt.tokens, func() map[string]auth.Scope { return tt.clients }, slog.New(slog.DiscardHandler))
			method, path := tt.method, servicePath
			if strings.HasPrefix(method, "GET /") {
				method, path, _ = strings.Cut(method, " ")
			}
			r := httptest.NewRequest(method, path, strings.NewReader(service))
			certificate := &x509.Certificate{}
			certificate.Subject.CommonName = tt.name
			r.TLS = &tls.ConnectionState{VerifiedChains: [][]*x509.Certificate{{certificate}}}
			if tt.token != "" {
				r.Header.Set("Authorization", "Bearer "+tt.token)
			}
			if method == "POST" {
				r.Header.Set("Sec-Fetch-Site", "cross-site")
			}
			w := httptest.NewRecorder()
			handler.ServeHTTP(w, r)
			if w.Code != tt.want {
				t.Errorf("answered %d %s, want %d", w.Code, w.Body, tt.want)
			}
		})
	}
}

func TestChangesAreAudited(t *testing.T) {
	t.Parallel()
	tokens, err := auth.ParseTokens([]byte(line("terraform", "write", "secret", "")))
	if err != nil {
		t.Fatal(err)
	}
	var log bytes.Buffer
	f := newFixture(t)
	config := f.config()
	config.Log = slog.New(slog.NewTextHandler(&log, nil))
	f.handler = newTokenHandler(t, config, tokens)
	as := []string{"Authorization", "Bearer secret", requestIDHeader, "run-17"}
	f.want(t, http.StatusOK, "PUT", servicePath+"?dry_run=true", service, as...)
	created := f.call(t, "PUT", servicePath, service, as...)
	f.want(t, http.StatusOK, "PUT", servicePath, service, as...) // changes nothing
	changed := f.call(t, "PUT", servicePath, strings.Replace(service, "wrr", "rr", 1), as...)
	f.want(t, http.StatusNoContent, "DELETE", servicePath, "", as...)
	f.want(t, http.StatusNoContent, "DELETE", servicePath, "", as...)
	if got := created.Header.Get(requestIDHeader); got != "run-17" {
		t.Errorf("the request's id is %q", got)
	}
	one, two := created.Header.Get("ETag"), changed.Header.Get("ETag")
	who := ` caller=terraform source=192.0.2.1 request=run-17`
	for _, want := range []string{
		fmt.Sprintf(`audit=put kind="virtual server" virtual_server=web old="" new=%q%s`, one, who),
		fmt.Sprintf(`audit=put kind="virtual server" virtual_server=web old=%q new=%q%s`, one, two, who),
		fmt.Sprintf(`audit=delete kind="virtual server" virtual_server=web old=%q new=""%s`, two, who),
	} {
		if !strings.Contains(log.String(), want) {
			t.Errorf("no line with %s in\n%s", want, log.String())
		}
	}
	if got := strings.Count(log.String(), "audit="); got != 3 {
		t.Errorf("%d changes were audited, want 3:\n%s", got, log.String())
	}
}

func TestDeletesAndActionsAreAuditedAtAnyLogLevel(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		before        []string // method and path
		method, path  string
		body          string
		status, lines int
		want          string
	}{
		"a backup": {method: "GET", path: backupPath, status: http.StatusOK, lines: 1,
			want: "audit=backup"},
		"a drain": {method: "POST", path: serverURL + "/drain", status: http.StatusOK, lines: 1,
			want: `audit=drain kind="real server" virtual_server=web real_server=192.0.2.21:80 old="" new="\"`},
		"a drain that goes on": {before: []string{"POST", serverURL + "/drain"}, method: "POST",
			path: serverURL + "/drain", status: http.StatusOK},
		"the end of a drain": {before: []string{"POST", serverURL + "/drain"}, method: "DELETE",
			path: serverURL + "/drain", status: http.StatusNoContent, lines: 1, want: `audit="end drain"`},
		"the end of none": {method: "DELETE", path: serverURL + "/drain", status: http.StatusNoContent},
		"a hold": {method: "PUT", path: instancePath + "?hold=30s", body: instance,
			status: http.StatusCreated, lines: 2, want: "audit=hold"},
		"a dry run of a hold": {method: "PUT", path: instancePath + "?hold=30s&dry_run=true", body: instance,
			status: http.StatusOK},
		"a hold with what is refused": {method: "PUT", path: instancePath + "?hold=30s", body: "{}",
			status: http.StatusUnprocessableEntity},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			state, err := store.Open(filepath.Join(t.TempDir(), "state.db"))
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { _ = state.Close() })
			var log bytes.Buffer
			f := &fixture{fakeDirector: &fakeDirector{store: state}, store: state}
			config := f.config()
			config.Routers = &fakeRouters{}
			config.Log = slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelError}))
			f.handler = newTestHandler(t, config)
			f.want(t, http.StatusCreated, "PUT", servicePath, service)
			f.want(t, http.StatusCreated, "PUT", serverURL, server)
			if tt.before != nil {
				f.call(t, tt.before[0], tt.before[1], "")
			}
			log.Reset()
			f.want(t, tt.status, tt.method, tt.path, tt.body)
			if got := strings.Count(log.String(), "audit="); got != tt.lines ||
				!strings.Contains(log.String(), tt.want) {
				t.Errorf("logged %s, want %d lines, with %s", log.String(), tt.lines, tt.want)
			}
		})
	}
}

func TestAuditNamesTheUserOfAUnixSocket(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "agent.sock")
	var log bytes.Buffer
	f := newFixture(t)
	logger := slog.New(slog.NewTextHandler(&log, nil))
	config := f.config()
	config.Log = logger
	f.handler = newTestHandler(t, config)
	server := listen(t, "unix://"+path, f.handler)
	ctx, stop := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- server.Run(ctx) }()
	client := &http.Client{Transport: &http.Transport{DialContext: func(ctx context.Context, _, _ string) (net.Conn,
		error) {
		return (&net.Dialer{}).DialContext(ctx, "unix", path)
	}}}
	request, err := http.NewRequestWithContext(t.Context(), http.MethodPut, "http://agent"+servicePath,
		strings.NewReader(service))
	if err != nil {
		t.Fatal(err)
	}
	answer, err := client.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	_, _ = io.Copy(io.Discard, answer.Body)
	_ = answer.Body.Close()
	stop()
	if err := <-ended; err != nil {
		t.Fatal(err)
	}
	if want := fmt.Sprintf(`caller="uid %d" source="pid %d"`, os.Getuid(), os.Getpid()); !strings.Contains(log.String(),
		want) {
		t.Errorf("no %s in %s", want, log.String())
	}
}

func line(name, scope, secret, expiry string) string {
	return fmt.Sprintf("%s %s sha256:%x %s\n", name, scope, sha256.Sum256([]byte(secret)), expiry)
}

func TestStoppingAgentServesOnlyTheElectionAndReports(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		path, forReport string
		isServed        bool
	}{
		{electionPath + "?prompt=true", "", true},
		{snapshotPath, "true", true},
		{snapshotPath, "", false},
		{"/v1/status", "true", false},
	} {
		request := httptest.NewRequest(http.MethodGet, c.path, nil)
		request.Header.Set("For-Report", c.forReport)
		if got := IsServedWhileStopping(request); got != c.isServed {
			t.Errorf("%+v is served: %t", c, got)
		}
	}
}

func TestHealthProbesPassAnOverloadedAPI(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		routes := http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			if r.URL.Path == "/slow" {
				<-t.Context().Done()
			}
		})
		f := &fixture{handler: Authenticate(routes, nil, noClients, slog.New(slog.DiscardHandler))}
		for range limits.MaxRequests {
			go f.handler.ServeHTTP(httptest.NewRecorder(), httptest.NewRequest(http.MethodGet, "/slow", nil))
		}
		synctest.Wait()

		f.want(t, http.StatusServiceUnavailable, "GET", "/v1/status", "")
		f.want(t, http.StatusOK, "GET", "/livez", "")
	})
}
