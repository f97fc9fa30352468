package client

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
)

func TestFailoverWaitsForLongHooks(t *testing.T) {
	t.Parallel()
	c := newClient(t, func(w http.ResponseWriter, r *http.Request) {
		phase := map[string]string{http.MethodPost: "confirming", http.MethodGet: "undone"}[r.Method]
		body := fmt.Sprintf(`{"etag":"1","spec":{},"status":{"move":{"phase":%q,"detail":"the evidence"}}}`, phase)
		respondWith(http.StatusOK, "application/json", body)(w, r)
	})

	_, err := c.Failover(t.Context(), "web")
	if !IsStatus(err, http.StatusConflict) || !strings.Contains(err.Error(), "the evidence") {
		t.Errorf("got %v", err)
	}
}
