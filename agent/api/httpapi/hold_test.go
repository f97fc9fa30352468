package httpapi

import (
	"errors"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestHoldLastsUntilAPutWithoutHold(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		query, header string
		err, applyErr error
		status        int
		answer        string
		calls         []string
	}{
		"none":        {query: "", status: http.StatusOK, calls: []string{"end hold web"}},
		"one":         {query: "?hold=30s", status: http.StatusOK, calls: []string{"hold web 30s"}},
		"a dry run":   {query: "?hold=30s&dry_run=true", status: http.StatusOK},
		"no duration": {query: "?hold=soon", status: http.StatusBadRequest, answer: "write 30s"},
		"for ever":    {query: "?hold=2h", status: http.StatusBadRequest, answer: "at most 1h0m0s"},
		"backwards":   {query: "?hold=-1s", status: http.StatusBadRequest, answer: "at most 1h0m0s"},
		"an active one": {query: "?hold=30s", err: &Conflict{"it is active"}, status: http.StatusConflict,
			answer: "it is active", calls: []string{"hold web 30s"}},
		"broken": {query: "?hold=30s", err: errors.New("no thread"), status: http.StatusInternalServerError,
			answer: "no thread", calls: []string{"hold web 30s"}},
		"but not stored": {query: "?hold=30s", header: `"other"`, status: http.StatusPreconditionFailed,
			calls: []string{"hold web 30s", "end hold web"}},
		"but not applied": {query: "?hold=30s", applyErr: errors.New("no kernel"),
			status: http.StatusInternalServerError, calls: []string{"hold web 30s"}},
		"its end not taken": {query: "", applyErr: errors.New("no kernel"), status: http.StatusInternalServerError},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f, routers := newFixture(t), &fakeRouters{}
			config := f.config()
			config.Routers = routers
			f.handler = newTestHandler(t, config)
			f.want(t, http.StatusCreated, "PUT", instancePath, instance)
			routers.calls, routers.err, f.applyErr = nil, test.err, test.applyErr
			changed := strings.Replace(instance, "51", "52", 1)
			if got := f.want(t, test.status, "PUT", instancePath+test.query, changed, "If-Match",
				test.header); !strings.Contains(got, test.answer) {
				t.Errorf("answered %s, want %s in it", got, test.answer)
			}
			if diff := cmp.Diff(test.calls, routers.calls); diff != "" {
				t.Errorf("asked for (-want +got):\n%s", diff)
			}
		})
	}
}

// slowStore delays each transaction, and calls a function when the delay is over.
type slowStore struct {
	Store
	ready func()
}

func (s slowStore) UpdateAs(author spec.Author, decide func(spec.Desired) ([]spec.Change, error)) (spec.Desired, error) {
	time.Sleep(10 * time.Second)
	synctest.Wait()
	s.ready()
	return s.Store.UpdateAs(author, decide)
}

func TestNoInstanceIsHeldForAChangeThatWaitsForTheDisk(t *testing.T) {
	t.Parallel()
	for body, want := range map[string][]string{
		strings.Replace(instance, "51", "52", 1): {"hold web 30s", "end hold web", "stored", "hold web 30s"},
		instance:                                 {"hold web 30s", "stored"}, // an earlier request may have separated it from the active director
	} {
		synctest.Test(t, func(t *testing.T) {
			f, routers := newFixture(t), &fakeRouters{}
			f.want(t, http.StatusCreated, "PUT", instancePath, instance)
			slow := slowStore{f.store, func() { routers.calls = append(routers.calls, "stored") }}
			config := f.config()
			config.Store = slow
			config.Routers = routers
			f.handler = newTestHandler(t, config)

			f.want(t, http.StatusOK, "PUT", instancePath+"?hold=30s", body)
			if diff := cmp.Diff(want, routers.calls); diff != "" {
				t.Errorf("asked for (-want +got):\n%s", diff)
			}
		})
	}
}
