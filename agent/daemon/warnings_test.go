package daemon

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/agent/api/listener"
	"github.com/lvs-director/terraform-provider-lvs/agent/daemon/host"
	"github.com/lvs-director/terraform-provider-lvs/agent/daemon/report"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/config"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/store"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestWarnings_EachAudienceSeesItsPartOfOneList(t *testing.T) {
	t.Parallel()
	a := assembled(t, memoryConfig(t), store.InMemory(), func(*host.Host) {})
	t.Cleanup(func() { _ = a.Close() })
	var log strings.Builder
	a.sys.Log = slog.New(slog.NewTextHandler(&log, nil))

	// Cause one warning for each audience.
	_ = a.sys.Listeners.Close()
	a.sys.Listeners = listener.New(a.sys.Config, nil, nil, nil, a.sys.Log)
	_ = a.sys.Listeners.Open(func(string) (net.Listener, error) { return nil, errors.New("port in use") })
	a.sys.LoadFailure.Store(new(errors.New("syntax error")))
	dir := t.TempDir()
	a.sys.Config.TLS = &config.TLS{ClientCAFile: filepath.Join(dir, "ca.pem")}
	if err := os.WriteFile(filepath.Join(dir, "ca-key.pem"), nil, 0o600); err != nil {
		t.Fatal(err)
	}

	status := a.reporter.Status(t.Context())
	once, cancel := context.WithCancel(t.Context())
	cancel()
	a.reporter.LogWarnings(once)
	var codes []spec.WarningCode
	for _, w := range status.WarningDetails {
		codes = append(codes, w.Code)
		if line := fmt.Sprintf("level=WARN msg=%q code=%s\n", w, w.Code); !strings.Contains(log.String(), line) {
			t.Errorf("the log lacks %s", line)
		}
	}
	if diff := cmp.Diff([]spec.WarningCode{spec.WarningListenerClosed, spec.WarningReloadFailed, spec.WarningCAKeyReadable}, codes); diff != "" {
		t.Fatalf("status (-want +got):\n%s", diff)
	}
	if diff := cmp.Diff(status.Warnings[:2], a.Warnings()); diff != "" {
		t.Errorf("systemctl status (-want +got):\n%s", diff)
	}
	if diff := cmp.Diff(status.Warnings[:1], a.reporter.Warnings(report.Public).Strings()); diff != "" {
		t.Errorf("/readyz (-want +got):\n%s", diff)
	}
}
