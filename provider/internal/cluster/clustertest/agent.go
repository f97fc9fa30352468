// Package clustertest provides a minimal agent API for unit tests of the provider.
package clustertest

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Agent serves snapshots of its check scripts, and accepts writes and deletes of them.
type Agent struct {
	// Client is connected to the agent.
	Client *client.Client
	// Requests counts the requests that arrived.
	Requests atomic.Int32

	mu       sync.Mutex
	revision int
	scripts  map[string]script
}

type script = spec.Object[spec.CheckScript, spec.CheckScriptState]

// Start starts an agent. onRequest, if not nil, runs before each request is handled.
func Start(t *testing.T, name string, onRequest func()) *Agent {
	t.Helper()
	a := &Agent{scripts: map[string]script{}}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		a.Requests.Add(1)
		if onRequest != nil {
			onRequest()
		}
		if err := a.serve(w, r); err != nil {
			t.Errorf("%s %s: %v", r.Method, r.URL, err)
		}
	}))
	t.Cleanup(server.Close)
	var err error
	if a.Client, err = client.New(client.Config{Name: name, Endpoint: server.URL}); err != nil {
		t.Fatal(err)
	}
	return a
}

func (a *Agent) serve(w http.ResponseWriter, r *http.Request) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	name, etag := strings.TrimPrefix(r.URL.Path, "/v1/check-scripts/"), fmt.Sprintf(`"%d"`, a.revision)
	switch {
	case r.Method == http.MethodPut:
		var object script
		if err := spec.DecodeAnswer(r.Body, &object.Spec); err != nil {
			return err
		}
		object.ETag = spec.ETag(object.Spec)
		a.scripts[name] = object
		a.revision++
		return respond(w, object)
	case r.Method == http.MethodDelete:
		delete(a.scripts, name)
		a.revision++
		w.WriteHeader(http.StatusNoContent)
	case r.Header.Get("If-None-Match") == etag:
		w.WriteHeader(http.StatusNotModified)
	default:
		w.Header().Set("ETag", etag)
		return respond(w, spec.Snapshot{Version: "test", CheckScripts: a.scripts})
	}
	return nil
}

func respond[T script | spec.Snapshot](w io.Writer, body T) error {
	data, err := spec.Encode(body)
	if err == nil {
		_, err = w.Write(data)
	}
	return err
}
