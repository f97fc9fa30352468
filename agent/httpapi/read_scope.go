package httpapi

import (
	"context"
	"fmt"
	"net/http"
	"regexp"
)

// dryRunRoutes matches the routes that implement dry_run. Other routes would ignore the parameter and act.
var dryRunRoutes = regexp.MustCompile(`^(PUT|DELETE) /v1/(ipvs-settings|[a-z-]+/[^/]+(/real-servers(/[^/]+)?)?)$` +
	`|^POST /v1/[a-z-]+/[^/]+/rename$`)

// isReadOnly reports whether the read scope is enough for a request. It covers everything that a Terraform plan sends.
func isReadOnly(r *http.Request) bool {
	switch {
	case r.Method == http.MethodGet || r.Method == http.MethodHead:
		return r.URL.Path != backupPath
	case r.Method == http.MethodPost && (r.URL.Path == planNotesPath || r.URL.Path == transfersPath):
		return true
	case r.Header.Get("If-Match") != "" || r.Header.Get("If-None-Match") != "":
		return false // preconditions compare secrets too, so they would confirm a guessed password
	}
	return r.URL.Query().Get("dry_run") == "true" && dryRunRoutes.MatchString(r.Method+" "+r.URL.EscapedPath())
}

// requireWriteScope repeats the scope check with dry_run as the handler has parsed it.
func requireWriteScope(ctx context.Context, dryRun bool) error {
	if who := callerOf(ctx); who.scope == ScopeRead && !dryRun {
		return newProblem(http.StatusForbidden,
			fmt.Sprintf("%s is read-only: use a token or a certificate with the scope write", who.name), nil)
	}
	return nil
}
