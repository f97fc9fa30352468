package httpapi

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"
)

// fakeRouters records its calls, and fails on request.
type fakeRouters struct {
	err   error
	calls []string
}

func (f *fakeRouters) Failover(_ context.Context, name string) error {
	f.calls = append(f.calls, "failover "+name)
	return f.err
}

func (f *fakeRouters) EndFailover(name string) error {
	f.calls = append(f.calls, "take part "+name)
	return f.err
}

func (f *fakeRouters) Hold(name string, atMost time.Duration) error {
	f.calls = append(f.calls, "hold "+name+" "+atMost.String())
	return f.err
}

func (f *fakeRouters) EndHold(name string) { f.calls = append(f.calls, "end hold "+name) }

func TestFailoverReturnsTheInstanceOrTheReason(t *testing.T) {
	t.Parallel()
	const path = instancePath + "/failover"
	for name, test := range map[string]struct {
		err           error
		method        string
		status        int
		answer, calls string
	}{
		"done": {nil, "POST", http.StatusOK, `"status":{"state":"active"`, "failover web"},
		"nobody took over": {&Conflict{"nobody took over"}, "POST", http.StatusConflict, `"detail":"nobody took over"`,
			"failover web"},
		"broken": {errors.New("no thread"), "POST", http.StatusInternalServerError, "no thread",
			"failover web"},
		"undone":     {nil, "DELETE", http.StatusNoContent, "", "take part web"},
		"not undone": {&Conflict{"not yet"}, "DELETE", http.StatusConflict, "not yet", "take part web"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f, routers := newFixture(t), &fakeRouters{err: test.err}
			config := f.config()
			config.Routers = routers
			config.Anycast = routers
			f.handler = newTestHandler(t, config)
			const addresses = "/v1/anycast-addresses/all"
			f.want(t, http.StatusNotFound, test.method, addresses+"/failover", "")
			f.want(t, http.StatusCreated, "PUT", addresses, `{"addresses":["203.0.113.100"],"advertise_by":"none"}`)
			f.want(t, test.status, test.method, addresses+"/failover", "")
			if want := []string{strings.Replace(test.calls, "web", "all", 1)}; !slices.Equal(routers.calls, want) {
				t.Errorf("asked for %q, want %q", routers.calls, want)
			}
			routers.calls = nil
			f.want(t, http.StatusNotFound, test.method, path, "")
			f.want(t, http.StatusCreated, "PUT", instancePath, instance)
			if got := f.want(t, test.status, test.method, path, ""); !strings.Contains(got, test.answer) {
				t.Errorf("answered %s, want %s in it", got, test.answer)
			}
			if got := strings.Join(routers.calls[1:], ", "); got != test.calls {
				t.Errorf("asked for %q, want %q", got, test.calls)
			}
		})
	}
}
