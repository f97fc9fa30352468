package httpapi

import (
	"context"
	"fmt"
	"net/http"
	"regexp"

	"github.com/lvs-director/terraform-provider-lvs/agent/api/auth"
	"github.com/lvs-director/terraform-provider-lvs/agent/api/problem"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// dryRunRoutes matches the routes that implement dry_run. Other writes reject it.
var dryRunRoutes = regexp.MustCompile(`^(PUT|DELETE) /v1/(ipvs-settings|[a-z-]+/[^/]+(/real-servers(/[^/]+)?)?)$` +
	`|^POST /v1/[a-z-]+/[^/]+/rename$`)

// isReadOnly reports whether the read scope is enough for a request. It covers everything that a Terraform plan sends.
func isReadOnly(r *http.Request) bool {
	switch {
	case isGetOrHead(r):
		// A backup of the state contains secrets.
		return r.URL.Path != backupPath
	case r.Method == http.MethodPost && r.URL.Path == planNotesPath:
		return true
	case r.Header.Get("If-Match") != "" || r.Header.Get("If-None-Match") != "":
		// Preconditions compare secrets too, so even a dry run would confirm a guessed password.
		return false
	}
	return r.URL.Query().Get(dryRunParameter) == "true" && dryRunRoutes.MatchString(r.Method+" "+r.URL.EscapedPath())
}

func isGetOrHead(r *http.Request) bool {
	return r.Method == http.MethodGet || r.Method == http.MethodHead
}

// requireWriteScope repeats the scope check with dry_run as the handler has parsed it.
func requireWriteScope(ctx context.Context, dryRun bool) error {
	if who := callerOf(ctx); who.scope == auth.ScopeRead && !dryRun {
		return readOnlyProblem(who)
	}
	return nil
}

func readOnlyProblem(who caller) *problem.Error {
	detail := fmt.Sprintf("%s is read-only: use a token or a certificate with the scope write", who.name)
	if who.certified && who.name != spec.ReaderName {
		detail += fmt.Sprintf(`, or add %q = "write" to auth.clients in agent.hcl and reload the agent`, who.name)
	}
	return newProblem(http.StatusForbidden, detail, nil)
}
