package httpapi

import (
	"net/http"
	"net/http/httptest"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/api/auth"
)

// slowDisk is a store whose test write takes some time.
type slowDisk struct {
	Store
	takes time.Duration
	err   error
}

func (d slowDisk) Sync() error {
	time.Sleep(d.takes)
	return d.err
}

func TestWritableWaitsForTheDiskButNotForever(t *testing.T) {
	t.Parallel()
	for disk, status := range map[slowDisk]int{
		{takes: 15 * time.Second}: http.StatusNoContent,
		{takes: time.Minute}:      http.StatusInternalServerError,
		{err: syscall.ENOSPC}:     http.StatusInsufficientStorage,
	} {
		synctest.Test(t, func(t *testing.T) {
			f := newFixture(t)
			disk.Store = f.store
			config := f.config()
			config.Store = disk
			f.handler = newTestHandler(t, config)
			f.want(t, status, "GET", "/v1/writable", "")
			time.Sleep(disk.takes)
		})
	}
}

func TestOnlyAWriterMayTestTheDisk(t *testing.T) {
	t.Parallel()
	tokens, err := auth.ParseTokens([]byte(line("reader", "read", "secret", "")))
	if err != nil {
		t.Fatal(err)
	}
	f := newFixture(t)
	handler := newTokenHandler(t, f.config(), tokens)

	r, w := httptest.NewRequest(http.MethodGet, "/v1/writable", nil), httptest.NewRecorder()
	r.Header.Set("Authorization", "Bearer secret")
	if handler.ServeHTTP(w, r); w.Code != http.StatusForbidden {
		t.Errorf("answered %d %s", w.Code, w.Body)
	}
}
