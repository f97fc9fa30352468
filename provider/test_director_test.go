package provider

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/api/httpapi"
	"github.com/lvs-director/terraform-provider-lvs/agent/daemon"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/config"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/event"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/store"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// testDirector is a real agent with the memory dataplane, behind a proxy that records requests and can fail them.
// director_conditions_test.go has the conditions that a test can impose on the agent.
type testDirector struct {
	t         *testing.T
	name, url string
	server    *httptest.Server
	// api is the agent without the proxy's faults.
	api http.Handler
	// log has the requests to all directors of the test.
	log *requestLog

	// running starts the agent on first use. Many tests fail validation before they need it.
	running    func() *daemon.Agent
	components httpapi.Director
	store      *store.Store
	events     *event.Log
	routers    httpapi.Routers
	// busy gives each real server in the IPVS table an open connection.
	busy atomic.Bool
	// partnerLists counts the lists of partners that it was sent.
	partnerLists atomic.Int32

	mu         sync.Mutex
	fault      func(w http.ResponseWriter, r *http.Request) (handled bool)
	onResponse func() // after each request
	requests   []string
	conditions
}

// newDirectors starts a director for each name.
func newDirectors(t *testing.T, names ...string) map[string]*testDirector {
	t.Helper()
	return newDirectorsWith(t, "scripts { allow_inline = true }", names...)
}

// newDirectorsWith adds settings to the agent.hcl of each director.
func newDirectorsWith(t *testing.T, settings string, names ...string) map[string]*testDirector {
	t.Helper()
	directors, all := map[string]*testDirector{}, &requestLog{}
	for _, name := range names {
		d := &testDirector{t: t, name: name, log: all}
		c := newAgent(t, name, "", "listen = \"127.0.0.1:0\"\n"+settings).config
		c.Dev = true // most tests send no token
		d.openAgent(c)
		d.server = httptest.NewServer(d)
		t.Cleanup(func() { d.server.CloseClientConnections(); d.server.Close() })
		d.url, directors[name] = d.server.URL, d
	}
	return directors
}

func (d *testDirector) openAgent(c config.Config) {
	running, err := daemon.NewInstrumented(c, slog.New(slog.DiscardHandler), busyTable{ipvs.NewFake(), &d.busy}, d.intercept)
	if err != nil {
		d.t.Fatal(err)
	}
	stop, transport := running.Close, &http.Transport{MaxIdleConnsPerHost: 10, DisableCompression: true}
	d.running = sync.OnceValue(func() *daemon.Agent {
		ctx, cancel := context.WithCancel(context.Background())
		ended := make(chan error, 1)
		go func() { ended <- running.Run(ctx); cancel() }()
		stop = func() error { cancel(); return <-ended }
		select {
		case <-running.Started():
		case <-ctx.Done():
		}
		return running
	})
	d.api = &httputil.ReverseProxy{
		Transport: transport,
		ErrorLog:  slog.NewLogLogger(slog.DiscardHandler, slog.LevelError), // clients hang up on purpose
		Rewrite: func(r *httputil.ProxyRequest) {
			r.SetURL(&url.URL{Scheme: "http", Host: d.running().Address().String()})
			if r.Out.Body != nil {
				// The server closes the body when the response begins, which would race with the transport's last read.
				body, _ := io.ReadAll(r.Out.Body) // a short body fails the request
				r.Out.Body = io.NopCloser(bytes.NewReader(body))
			}
		},
	}
	d.t.Cleanup(func() {
		transport.CloseIdleConnections()
		if err := stop(); err != nil {
			d.t.Errorf("%s: %v", d.name, err)
		}
	})
}

func (d *testDirector) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	request := r.Method + " " + r.URL.RequestURI()

	// The agent must not learn of its partners: see conditions.
	if request == "PUT /v1/partners" {
		d.partnerLists.Add(1)
		w.WriteHeader(http.StatusNoContent)
		return
	}

	d.log.add(d.name + " " + request)
	d.mu.Lock()
	d.requests = append(d.requests, request)
	fault, onResponse := d.fault, d.onResponse
	d.mu.Unlock()
	if fault == nil || !fault(w, r) {
		d.api.ServeHTTP(w, r)
	}
	if onResponse != nil {
		onResponse()
	}
}

// setFault lets a function handle requests before the API; nil removes it.
func (d *testDirector) setFault(fault func(w http.ResponseWriter, r *http.Request) bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.fault = fault
}

// hangUp closes the connection without a response.
func hangUp(w http.ResponseWriter, _ *http.Request) bool {
	connection, _, err := w.(http.Hijacker).Hijack()
	if err == nil {
		_ = connection.Close()
	}
	return true
}

// hangUpOnWrites closes the connection of requests that change something.
func hangUpOnWrites(w http.ResponseWriter, r *http.Request) bool {
	if r.Method == http.MethodGet || r.URL.Query().Get("dry_run") == "true" || r.URL.Path == "/v1/plan-notes" {
		return false
	}
	return hangUp(w, r)
}

// change stores a value without the API's checks; nil deletes the object.
func (d *testDirector) change(kind spec.Kind, key string, value any) {
	d.update(func(desired spec.Desired) []spec.Change {
		if kind != spec.KindRealServerGroup {
			return []spec.Change{{Kind: kind, Key: key, Value: value}}
		}
		if group, ok := value.(spec.RealServerGroup); ok {
			return desired.PutGroup(key, group, time.Now())
		}
		return desired.RemoveGroup(key, new(spec.Duration), time.Now())
	})
}

// update stores changes and has the agent apply them.
func (d *testDirector) update(changes func(spec.Desired) []spec.Change) {
	d.running()
	_, err := d.store.Update(func(is spec.Desired) ([]spec.Change, error) { return changes(is), nil })
	if err == nil {
		// Applying an anycast address waits for every component.
		err = d.components.Apply(d.t.Context(), spec.KindAnycastAddress, "")
	}
	if err != nil {
		d.t.Errorf("%s: %v", d.name, err)
	}
	d.holdInstances()
}

// takeRequests returns the requests since the last call with this prefix.
func (d *testDirector) takeRequests(prefix string) []string {
	d.mu.Lock()
	defer d.mu.Unlock()
	requests := slices.DeleteFunc(d.requests, func(r string) bool { return !strings.HasPrefix(r, prefix) })
	d.requests = nil
	return requests
}

// wantNoWrites fails the test if a director received a write.
func wantNoWrites(t *testing.T, directors map[string]*testDirector) {
	t.Helper()
	for name, d := range directors {
		requests := d.takeRequests("")
		if len(requests) == 0 {
			t.Errorf("%s was not even asked", name)
		}
		for _, r := range requests {
			if !strings.HasPrefix(r, "GET ") && !strings.Contains(r, "dry_run=true") && r != "POST /v1/plan-notes" {
				t.Errorf("%s was told to change something: %s", name, r)
			}
		}
	}
}

// providerBlock returns a provider block for these directors, with more lines.
func providerBlock(directors map[string]*testDirector, more ...string) string {
	var b strings.Builder
	b.WriteString("provider \"lvs\" {\n  directors = {\n")
	for name, d := range directors {
		fmt.Fprintf(&b, "    %s = { endpoint = %q }\n", name, d.url)
	}
	b.WriteString("  }\n  " + strings.Join(more, "\n  ") + "\n}\n")
	return b.String()
}
