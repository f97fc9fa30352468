package httpapi

import (
	"fmt"
	"log/slog"
	"net/http"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/agent/state/store"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestBackupIsTheWholeState(t *testing.T) {
	t.Parallel()
	kept, err := store.Open(filepath.Join(t.TempDir(), "state.db"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = kept.Close() })
	f := &fixture{fakeDirector: &fakeDirector{store: kept}, store: kept}
	f.handler = newTestHandler(t, Config{Store: kept, Director: f, Version: "test", Log: slog.New(slog.DiscardHandler)})
	f.want(t, http.StatusCreated, "PUT", servicePath, service)
	if body := f.want(t, http.StatusOK, "GET", backupPath, ""); !strings.Contains(body, `"address":"192.0.2.100"`) {
		t.Errorf("%d bytes without the virtual server", len(body))
	}
}

// fullDiskStore fails like a store on a full disk.
type fullDiskStore struct{ *store.Store }

func (fullDiskStore) Update(func(spec.Desired) ([]spec.Change, error)) (spec.Desired, error) {
	return spec.Desired{}, fmt.Errorf("store the change: %w",
		&store.DiskFullError{Path: "state.db", Err: syscall.ENOSPC})
}

func TestFullDiskReturns507(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.handler = newTestHandler(t,
		Config{Store: fullDiskStore{f.store}, Director: f, Version: "test", Log: slog.New(slog.DiscardHandler)})
	if body := f.want(t, http.StatusInsufficientStorage, "PUT", servicePath, service); !strings.Contains(body,
		"free disk space and try again") {
		t.Errorf("answered %s", body)
	}
	if f.applied.Load() != 0 {
		t.Error("what is not stored was applied")
	}
}
