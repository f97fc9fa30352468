package httpapi

import (
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestUnfenceIsAuditedOnlyIfItEndsAFence(t *testing.T) {
	t.Parallel()
	const path = instancePath + "/unfence"

	var log strings.Builder
	fenced := map[string][]string{"web": {"db"}}
	f := newFixture(t)
	config := f.config()
	config.Log = slog.New(slog.NewTextHandler(&log, nil))
	config.Unfence = func(name string) []string {
		defer delete(fenced, name)
		return fenced[name]
	}
	f.handler = newTestHandler(t, config)

	f.want(t, http.StatusNotFound, "POST", path, "")
	f.want(t, http.StatusCreated, "PUT", instancePath, instance)
	f.want(t, http.StatusNoContent, "POST", path, "")
	f.want(t, http.StatusConflict, "POST", path, "")

	if strings.Count(log.String(), "audit=unfence") != 1 {
		t.Errorf("want one audit record in:\n%s", &log)
	}
}

func TestUnfenceNeedsUnlimitedWriteAccess(t *testing.T) {
	t.Parallel()
	r := httptest.NewRequest(http.MethodPost, instancePath+"/unfence?dry_run=true", nil)
	if isReadOnly(r) || isServerRoute(r) {
		t.Error("a read token or a limited token may end a fence")
	}
}
