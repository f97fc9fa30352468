package httpapi

import (
	"fmt"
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
	f.handler = newTestHandler(t, f.config())
	f.want(t, http.StatusCreated, "PUT", servicePath, service)
	if body := f.want(t, http.StatusOK, "GET", backupPath, ""); !strings.Contains(body, `"address":"192.0.2.100"`) {
		t.Errorf("%d bytes without the virtual server", len(body))
	}
}

// fullDiskStore fails like a store on a full disk.
type fullDiskStore struct{ *store.Store }

func (fullDiskStore) UpdateAs(spec.Author, func(spec.Desired) ([]spec.Change, error)) (spec.Desired, error) {
	return spec.Desired{}, fmt.Errorf("store the change: %w",
		&store.DiskFullError{Path: "state.db", Err: syscall.ENOSPC})
}

func TestFullDiskReturns507(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	config := f.config()
	config.Store = fullDiskStore{f.store}
	f.handler = newTestHandler(t, config)
	if body := f.want(t, http.StatusInsufficientStorage, "PUT", servicePath, service); !strings.Contains(body,
		"free disk space and try again") {
		t.Errorf("answered %s", body)
	}
	if f.applied.Load() != 0 {
		t.Error("what is not stored was applied")
	}
}
