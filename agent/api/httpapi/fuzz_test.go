package httpapi

import (
	"encoding/json/v2"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/agent/api/httpapi/apitest"
	"github.com/lvs-director/terraform-provider-lvs/agent/api/problem"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/store"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// replaced is a Store that a test can exchange.
type replaced struct{ Store }

// Any request to any path gets a documented response, and never an internal error.
func FuzzRequest(f *testing.F) {
	for _, o := range []struct{ path, body string }{
		{scriptPath, script}, {instancePath, instance}, {servicePath, service}, {serverURL, server},
		{settingsPath, settings},
		{"/v1/virtual-servers/web/real-servers", `{"servers":{"192.0.2.21:80":{"weight":1}}}`},
	} {
		f.Add("PUT", o.path, "dry_run=true", o.body)
		f.Add("PUT", o.path, "", o.body)
		f.Add("DELETE", o.path, "cascade=true&drain=0s", "")
	}
	f.Add("POST", serverURL+"/drain", "", "")
	f.Add("GET", "/v1/snapshot", "wait=1ms", "")
	f.Add("PUT", "/v1/virtual-servers/..%2f..%2fetc", "", service)
	f.Add("PUT", "/v1/virtual-servers/a\x00b", "", service)
	f.Add("PUT", servicePath, "", strings.Repeat("[", 10_000))
	f.Add("PUT", servicePath, "", "{\"address\":\"\xff\"}")
	f.Add("PUT", serverURL, "", `{"weight":1e99}`)
	// Making the handler and its document costs a thousand times as much as a request, so only the store is new each
	// time.
	fixture, kept := newUnstartedFixture(), &replaced{}
	config := fixture.config()
	config.Store = kept
	handler := newHandler(config, nil)
	document := apitest.Read(f, handler)
	f.Fuzz(func(t *testing.T, method, path, query, body string) {
		if strings.Contains(query, "wait") || strings.HasPrefix(path, "/v1/events") {
			return // it would wait
		}
		fixture.store = store.InMemory()
		fixture.fakeDirector.store, kept.Store = fixture.store, fixture.store
		fixture.handler = apitest.Held(t, document, handler)
		fixture.want(t, http.StatusCreated, http.MethodPut, servicePath, service)
		r, err := http.NewRequestWithContext(t.Context(), method, "http://localhost/", strings.NewReader(body))
		if err != nil {
			return // no client can send it
		}
		r.URL = &url.URL{Path: path, RawQuery: query}
		w := httptest.NewRecorder()
		fixture.handler.ServeHTTP(w, r)
		if w.Code >= http.StatusInternalServerError {
			t.Errorf("%s %q?%s %q answered %d: %s", method, path, query, body, w.Code, w.Body)
		}
		if w.Header().Get("Content-Type") != problem.MediaType {
			return
		}
		var p spec.Problem
		if err := json.Unmarshal(w.Body.Bytes(), &p); err != nil || p.Status != w.Code || p.Detail == "" {
			t.Errorf("answered %d with %s: %v", w.Code, w.Body, err)
		}
	})
}
