package httpapi

import (
	"context"
	"net/http"
	"net/http/httptest"
	"runtime/debug"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/api/auth"
	"github.com/lvs-director/terraform-provider-lvs/agent/api/limits"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// sharedTokens returns tokens whose secrets are their names.
func sharedTokens(t *testing.T) *auth.Tokens {
	t.Helper()
	tokens, err := auth.ParseTokens([]byte(line("greedy", "read", "greedy", "") + line("admin", "write", "admin", "") +
		line("team", "servers:web@10.0.0.0/8", "team", "") + line("shop", "servers:shop@10.0.0.0/8", "shop", "")))
	if err != nil {
		t.Fatal(err)
	}
	return tokens
}

// stalledClient is a client that does not read its response.
type stalledClient struct {
	*httptest.ResponseRecorder
	gone <-chan struct{}
}

func (c stalledClient) Write(data []byte) (int, error) {
	<-c.gone
	return len(data), nil
}

// Not parallel, because it changes the memory limit of the process.
func TestReaderCannotUseUpWhatAnotherCredentialNeeds(t *testing.T) {
	const group = servicePath + "/real-servers?dry_run=true"
	type request struct{ method, path, body string }
	getService, getSnapshot := request{"GET", servicePath, ""}, request{"GET", "/v1/snapshot", ""}
	for name, c := range map[string]struct {
		count         int
		stalled, next request
	}{
		"request slots":  {limits.MaxRequests, getService, getService},
		"large requests": {limits.MaxLargeRequests, request{"PUT", group, groupOfSize(1, "{}")}, request{"PUT", group, groupOfSize(1, "{}")}},
		"memory":         {1, request{"PUT", group, groupOfSize(3450, "{}")}, request{"PUT", group, groupOfSize(300, "{}")}},
		"streams":        {maxWaiting, request{"GET", "/v1/events", ""}, request{"HEAD", "/v1/events", ""}},
		"snapshot queue": {50, getSnapshot, getSnapshot},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := newUnstartedFixture()
				config := f.config()
				previous := debug.SetMemoryLimit(32 << 20)
				f.handler = newHandler(config, sharedTokens(t))
				debug.SetMemoryLimit(previous)
				f.want(t, http.StatusCreated, "PUT", servicePath, service, "Authorization", "Bearer admin")
				f.want(t, http.StatusCreated, "PUT", servicePath+"/real-servers", groupOfSize(200, "{}"), "Authorization", "Bearer admin")

				send := func(ctx context.Context, w http.ResponseWriter, token string, what request) {
					r := httptest.NewRequestWithContext(ctx, what.method, what.path, strings.NewReader(what.body))
					if what.body != "" {
						r.ContentLength = -1 // a body of unknown length counts as large
					}
					r.Header.Set("Authorization", "Bearer "+token)
					f.handler.ServeHTTP(w, r)
				}
				for range c.count {
					go send(t.Context(), stalledClient{httptest.NewRecorder(), t.Context().Done()}, "greedy", c.stalled)
				}
				synctest.Wait()

				for token, isServed := range map[string]bool{"greedy": false, "admin": true} {
					ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
					w := httptest.NewRecorder()
					send(ctx, w, token, c.next)
					if got := w.Code == http.StatusOK && ctx.Err() == nil; got != isServed {
						t.Errorf("%s got status %d, and the context has %v", token, w.Code, ctx.Err())
					}
					cancel()
				}
			})
		})
	}
}

func TestLimitedTokenLeavesRoomForOtherObjects(t *testing.T) {
	t.Parallel()
	f := newUnstartedFixture()
	config := f.config()
	config.MaxObjects = func() int { return 100 }
	f.handler = newHandler(config, sharedTokens(t))
	put := func(status int, token, path, body string) {
		t.Helper()
		f.want(t, status, "PUT", path, body, "Authorization", "Bearer "+token)
	}
	put(http.StatusCreated, "admin", servicePath, service)
	put(http.StatusCreated, "admin", "/v1/virtual-servers/shop", strings.Replace(service, "192.0.2.100", "192.0.2.101", 1))

	put(http.StatusCreated, "team", servicePath+"/real-servers", groupOfSize(88, "{}"))
	put(http.StatusInsufficientStorage, "team", servicePath+"/real-servers", groupOfSize(89, "{}"))
	plan := f.want(t, http.StatusOK, "PUT", servicePath+"/real-servers?dry_run=true", groupOfSize(89, "{}"), "Authorization", "Bearer team")
	if !strings.Contains(plan, string(spec.WarningObjectLimit)) {
		t.Errorf("a dry run has no warning: %.300s", plan)
	}
	put(http.StatusCreated, "shop", "/v1/virtual-servers/shop/real-servers/10.1.0.1:80", server)
	put(http.StatusCreated, "admin", scriptPath, script)
	put(http.StatusOK, "team", servicePath+"/real-servers", groupOfSize(88, `{"weight":2}`))
}
