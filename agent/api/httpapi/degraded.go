package httpapi

import (
	"net/http"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/agent/api/problem"
)

// pathsWhileDegraded returns the paths that work without the desired state.
func pathsWhileDegraded() []string {
	return []string{
		"/livez", "/readyz", "/metrics", "/v1/status", "/v1/cluster", "/v1/serving", servedPath, "/v1/ipvs-table", "/v1/events",
		revocationsPath, acceptedTokensPath,
	}
}

// rejectWhileDegraded is the middleware that responds with 503 while the desired state is not known. A 404 would make
// Terraform create everything again.
func rejectWhileDegraded(reason error, next http.Handler) http.Handler {
	if reason == nil {
		return next
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if slices.Contains(pathsWhileDegraded(), r.URL.Path) || strings.HasPrefix(r.URL.Path, openAPIPath) {
			next.ServeHTTP(w, r)
			return
		}
		problem.Write(w, http.StatusServiceUnavailable, "this director is degraded: "+reason.Error())
	})
}
