package daemon

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/agent/daemon/host"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/config"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/store"
)

// damaged returns an agent with a corrupt state file. Its data plane is in memory: a degraded agent must not touch any.
func damaged(t *testing.T) *Agent {
	t.Helper()
	c := memoryConfig(t)
	c.Dataplane, c.StateDir = config.DataplaneKernel, t.TempDir()
	if err := os.WriteFile(statePath(c), []byte("none of ours"), 0o600); err != nil {
		t.Fatal(err)
	}
	a := assembled(t, c, nil, func(*host.Host) {})
	t.Cleanup(func() { _ = a.Close() }) // some tests run it, which closes it
	return a
}

func TestDegraded_RejectsAllRequestsAboutTheState(t *testing.T) {
	t.Parallel()
	a := damaged(t)
	ended := make(chan error, 1)
	go func() { ended <- a.Run(t.Context()) }()
	get := func(method, path string) (int, string) {
		request, err := http.NewRequestWithContext(context.Background(), method, "http://"+a.Address().String()+path, strings.NewReader(service))
		if err != nil {
			t.Fatal(err)
		}
		reply, err := http.DefaultClient.Do(request)
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = reply.Body.Close() }()
		body, err := io.ReadAll(reply.Body)
		if err != nil {
			t.Fatal(err)
		}
		return reply.StatusCode, string(body)
	}
	for _, tt := range []struct {
		method, path string
		status       int
		words        string
	}{
		{"GET", "/livez", 200, "ok"},
		{"GET", "/readyz", 503, "degraded: "},
		{"GET", "/v1/status", 200, `"degraded":"`},
		{"GET", "/v1/openapi.json", 200, "3.1.0"},
		{"GET", "/metrics", 200, "lvs_agent_info"},
		{"GET", "/v1/snapshot", 503, "lvs-agent restore --from BACKUP"},
		{"GET", "/v1/virtual-servers/web", 503, "is damaged"},
		{"PUT", "/v1/virtual-servers/web", 503, "is damaged"},
		{"PUT", "/v1/virtual-servers/web?dry_run=true", 503, "is damaged"},
		{"DELETE", "/v1/virtual-servers/web", 503, "is damaged"},
		{"GET", "/v1/backup", 503, "is damaged"},
	} {
		if status, body := get(tt.method, tt.path); status != tt.status || !strings.Contains(body, tt.words) {
			t.Errorf("%s %s answered %d %s, want %d with %q", tt.method, tt.path, status, body, tt.status, tt.words)
		}
	}

	if _, err := RestoreEmpty(a.sys.Config); err != nil {
		t.Fatal(err)
	}
	if err := <-ended; !errors.Is(err, ErrRestored) {
		t.Errorf("after its state was restored the agent ended with %v", err)
	}
}

func TestDegraded_SurvivesARestart(t *testing.T) {
	t.Parallel()
	c := damaged(t).sys.Config
	again, err := openState(c, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	if err := again.Degraded(); !errors.As(err, new(*store.DamagedError)) {
		t.Errorf("the state is %v", err)
	}
	if _, err := os.Stat(filepath.Join(c.StateDir, stateFile)); err == nil {
		t.Error("an empty state was begun")
	}
}
