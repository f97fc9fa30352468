package httpapi

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"strings"
	"syscall"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const putWeb = `{"address":"192.0.2.100","port":80,"scheduler":"wrr","forwarding_method":"dr"}`

// fullStore stores nothing.
type fullStore struct{ Store }

func (s fullStore) UpdateAs(spec.Author, func(spec.Desired) ([]spec.Change, error)) (spec.Desired, error) {
	return s.Desired(), fmt.Errorf("store the change: %w", syscall.ENOSPC)
}

// Only 507 means that nothing was stored.
func TestStatusCodeShowsWhetherTheChangeIsStored(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		stored bool
		want   int
	}{
		"no room for the change":           {want: http.StatusInsufficientStorage},
		"no room for what follows from it": {stored: true, want: http.StatusInternalServerError},
	} {
		f := newUnstartedFixture()
		config := f.config()
		if c.stored {
			f.applyErr = fmt.Errorf("record that the service is ours: %w", syscall.ENOSPC)
		} else {
			config.Store = fullStore{f.store}
		}
		f.handler = newTestHandler(t, config)
		answer := f.call(t, http.MethodPut, "/v1/virtual-servers/web", putWeb)
		output, err := io.ReadAll(answer.Body)
		if err != nil {
			t.Fatal(err)
		}
		_, stored := f.store.Desired().VirtualServers["web"]
		if stored != c.stored || answer.StatusCode != c.want || strings.Contains(string(output), "is stored") != stored {
			t.Errorf("%s: stored %t, answered %d: %s", name, stored, answer.StatusCode, output)
		}
	}
}

func TestCanceledRequestIsNotAnError(t *testing.T) {
	t.Parallel()
	f := newUnstartedFixture()
	var log bytes.Buffer
	config := f.config()
	config.Log = slog.New(slog.NewTextHandler(&log, nil))
	f.handler = newTestHandler(t, config)
	f.applyErr = fmt.Errorf("wait: %w", context.Canceled)
	f.call(t, http.MethodPut, "/v1/virtual-servers/web", putWeb)
	if output := log.String(); strings.Contains(output, "level=ERROR") || !strings.Contains(output, "a client disconnected") {
		t.Errorf("the log is\n%s", output)
	}
}

// Problems that cost no traffic do not make a director unready, or load balancers and operators would take it out of
// service.
func TestReadyzListsWarnings(t *testing.T) {
	t.Parallel()
	f := newUnstartedFixture()
	config := f.config()
	warnings := []string{"no change can be stored: there is no room"}
	config.Warnings = func() []string { return warnings }
	f.handler = newTestHandler(t, config)
	for _, want := range []string{"ok\nwarning: no change can be stored: there is no room\n", "ok\n"} {
		answer := f.call(t, http.MethodGet, "/readyz", "")
		output, err := io.ReadAll(answer.Body)
		if err != nil || answer.StatusCode != http.StatusOK || string(output) != want {
			t.Errorf("answered %d: %q, %v, want %q", answer.StatusCode, output, err, want)
		}
		warnings = nil
	}
}
