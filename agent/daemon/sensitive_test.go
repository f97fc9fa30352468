package daemon

import (
	"context"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/api/tokenfile"
	"github.com/lvs-director/terraform-provider-lvs/agent/check/probe"
	"github.com/lvs-director/terraform-provider-lvs/agent/daemon/host"
	"github.com/lvs-director/terraform-provider-lvs/agent/hook"
	"github.com/lvs-director/terraform-provider-lvs/agent/sandbox"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/config"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/store"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// marker is part of every credential of a leakyDirector.
const marker = "M4RKER"

// leakyDirector has a credential in every sensitive field, and servers that repeat what they get in their errors.
type leakyDirector struct {
	*running
	// objects has the path of each object.
	objects []string
}

func newLeakyDirector(t *testing.T) leakyDirector {
	t.Helper()
	echo := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasPrefix(r.URL.Path, "/hook") {
			w.WriteHeader(http.StatusNotFound)
		}
		body, _ := io.ReadAll(io.LimitReader(r.Body, 20))
		_, _ = fmt.Fprintf(w, `{"got":%q}`, strings.Join([]string{"echo", r.RequestURI, r.Header.Get("A"), r.Header.Get("B"), string(body)}, " "))
	}))
	t.Cleanup(echo.Close)

	c := memoryConfig(t)
	c.Auth = &config.Auth{TokenFile: filepath.Join(t.TempDir(), "tokens")}
	tokens := fmt.Sprintf("admin write %s\nci read %s\nteam servers:web@10.1.0.0/16 %s\n",
		tokenfile.Hash("admin"), tokenfile.Hash("ci"), tokenfile.Hash("team"))
	if err := os.WriteFile(c.Auth.TokenFile, []byte(tokens), 0o600); err != nil {
		t.Fatal(err)
	}
	d := leakyDirector{running: run(t, assembled(t, c, store.InMemory(), func(h *host.Host) {
		h.Prober, h.Notifier = withoutPrograms{}, webhooksOnly{hook.NewNetwork(nil, slog.New(slog.DiscardHandler))}
		h.CheckCommand = func(sandbox.Command) spec.FieldErrors { return nil }
	}))}
	d.header = http.Header{"Authorization": {"Bearer admin"}}

	_, port, _ := strings.Cut(echo.Listener.Addr().String(), ":")
	const request = `"method":"POST","path":"/?key=@query","headers":{"A":"Bearer @header"},"body":"@body","expected_json":{"/got":"ok"}`
	probe := `"http":{"address":"127.0.0.1","port":` + port + `,` + request + `,"additional_requests":[{` + request + `}],
		"headers_wo":{"B":"@secret"},"headers_wo_version":1}`
	healthCheck := `"health_check":{"interval":"1s","timeout":"900ms","fall":1,` + probe + `}`
	notify := `"notify":{"run":{"command":["/bin/notify","--key=@argument"]},"chat":{"webhook":{"url":"` + echo.URL + `/hook/@url"}},
		"pager":{"webhook":{"url_wo":"` + echo.URL + `/hook/@secret","url_wo_version":1}}}`

	for _, object := range [][2]string{
		{"check-scripts/web", `{` + probe + `}`},
		{"check-scripts/program", `{"command":["/bin/check","--key=@argument"]}`},
		{"check-scripts/inline", `{"content":"#!/bin/sh\nKEY=@content"}`},
		{"check-scripts/process", `{"process":"absent","arguments":["--key=@argument"]}`},
		{"check-scripts/tcp", `{"tcp":{"port":` + port + `,"send":"GET /@send HTTP/1.0\r\n\r\n","expect":"absent"}}`},
		{"vrrp-instances/web", `{"virtual_router_id":51,"interface":"eth0","advertisement_interval":"100ms",
			"virtual_addresses":["192.0.2.100/24"],"track_scripts":{"web":{"weight":-1},"process":{"weight":-1}},` + notify + `}`},
		{"bgp-peers/web", `{"address":"192.0.2.1","remote_as":65000,"local_as":65001,"password":"@secret"}`},
		{"anycast-addresses/web", `{"addresses":["198.51.100.1"],"peers":["web"],` + notify + `}`},
		{"virtual-servers/web", `{"address":"192.0.2.100","port":80,"forwarding_method":"nat",` + healthCheck + `,` + notify + `}`},
		{"virtual-servers/web/real-servers/192.0.2.21:80", `{` + healthCheck + `}`},
		{"virtual-servers/pool", `{"address":"192.0.2.100","port":81,"forwarding_method":"nat"}`},
		{"virtual-servers/pool/real-servers", `{"servers":{"192.0.2.21:80":{` + healthCheck + `}}}`},
	} {
		d.objects = append(d.objects, "/v1/"+object[0])
		d.put(t, "/v1/"+object[0], strings.ReplaceAll(object[1], "@", marker))
	}

	// The errors of checks and hooks are part of what readers get.
	d.eventually(t, `the response has \"echo`, "no process absent", `404 Not Found: {\"got\":\"echo /hook/`)
	return d
}

// withoutPrograms sends real probes, and passes programs without running them.
type withoutPrograms struct{ probe.Network }

func (p withoutPrograms) Script(ctx context.Context, v spec.CheckScript) error {
	if v.IsProgram() {
		return nil
	}
	return p.Network.Script(ctx, v)
}

type webhooksOnly struct{ *hook.Network }

func (n webhooksOnly) Notify(ctx context.Context, id spec.HookID, v spec.Hook, of spec.Notification) (hook.Result, error) {
	if v.Webhook == nil {
		return hook.Delivered, nil
	}
	return n.Network.Notify(ctx, id, v, of)
}

// send returns a response with its headers, or the first seconds of a stream.
func (d leakyDirector) send(t *testing.T, token, method, path, body string) (status int, text string) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, method, d.base+path, strings.NewReader(body))
	if err != nil {
		t.Error(err)
		return 0, ""
	}
	request.Header.Set("Authorization", "Bearer "+token)
	request.Header.Set("Verify-Change", "true")
	response, err := d.http.Do(request)
	if err != nil {
		t.Error(err)
		return 0, ""
	}
	defer func() { _ = response.Body.Close() }()

	if response.Header.Get("Content-Type") == "text/event-stream" {
		defer time.AfterFunc(2*time.Second, cancel).Stop()
	}
	data, _ := io.ReadAll(response.Body) // a stream ends with an error
	return response.StatusCode, fmt.Sprintf("%s\n%s", response.Header, data)
}

// allRequests returns every operation of the OpenAPI document for each object, and the routes that the document lacks.
func (d leakyDirector) allRequests() (all [][2]string) {
	paths := func(route string) (all []string) {
		for _, name := range []string{"web", "pool", "program", "inline", "process", "tcp"} {
			all = append(all, strings.NewReplacer("{name}", name, "{server}", "192.0.2.21:80").Replace(route))
		}
		return slices.Compact(all)
	}

	for route, operations := range apiDocument.Load().Paths {
		for method := range maps.Keys(operations) {
			for _, path := range paths(route) {
				all = append(all, [2]string{strings.ToUpper(method), path + "?dry_run=true"})
			}
		}
	}
	for _, path := range []string{"/metrics", "/", "/page/live", "/v1/events?since=0"} {
		all = append(all, [2]string{http.MethodGet, path})
	}
	return all
}

func TestReadersGetNoCredentialFromAnyRoute(t *testing.T) {
	t.Parallel()
	d := newLeakyDirector(t)

	// These show that the search can find something, and that the streams have content.
	for path, want := range map[string]string{
		"/v1/snapshot": marker + "header", "/v1/events?since=0": "the response has", "/page/live": "the response has", "/metrics": "web",
	} {
		if _, got := d.send(t, "admin", http.MethodGet, path, ""); !strings.Contains(got, want) || strings.Contains(got, marker+"secret") {
			t.Errorf("%s lacks %q, or has a write-only value: %s", path, want, got)
		}
	}

	requests := d.allRequests()
	var searches sync.WaitGroup
	for _, token := range []string{"ci", "team"} {
		searches.Go(func() {
			for _, r := range requests {
				if _, got := d.send(t, token, r[0], r[1], "{}"); strings.Contains(got, marker) {
					at := strings.Index(got, marker)
					t.Errorf("%s gets a credential from %s: %s", token, r, got[max(0, at-200):at+len(marker)])
				}
			}
		})
	}
	searches.Wait()
	t.Logf("searched the responses to %d requests for each token", len(requests))
}

func TestPlaceholderIsNeverStored(t *testing.T) {
	t.Parallel()
	d := newLeakyDirector(t)
	for _, path := range d.objects {
		_, response := d.send(t, "ci", http.MethodGet, path, "")
		_, body, _ := strings.Cut(response, "\n")
		var object struct {
			Spec jsontext.Value `json:"spec"`
		}
		if err := json.Unmarshal([]byte(body), &object); err != nil {
			t.Fatal(err)
		}

		want := http.StatusOK
		if strings.Contains(string(object.Spec), spec.HiddenValue) {
			want = http.StatusUnprocessableEntity
		}
		revision := d.sys.Store.Desired().Revision
		if status, got := d.call(t, http.MethodPut, path, string(object.Spec)); status != want || d.sys.Store.Desired().Revision != revision {
			t.Errorf("writing back %s changes it, or has a status other than %d: %s", path, want, got)
		}

		// A dry run completes the object with the stored secrets.
		guess := strings.ReplaceAll(string(object.Spec), spec.HiddenValue, "http://guess")
		if _, got := d.send(t, "ci", http.MethodPut, path+"?dry_run=true", guess); strings.Contains(got, marker) {
			t.Errorf("a dry run of %s returns %s", path, got)
		}
	}
}
