package httpapi

import (
	"fmt"
	"log/slog"
	"net/http"

	"github.com/lvs-director/terraform-provider-lvs/agent/api/auth"
	"github.com/lvs-director/terraform-provider-lvs/agent/api/limits"
	"github.com/lvs-director/terraform-provider-lvs/agent/api/problem"
)

// Authenticate adds authentication to routes. It accepts a token, a client certificate, and any user of a unix socket. Without
// tokens it serves every client that the listener accepts, so a listener whose tokens cannot be read must not be opened.
func Authenticate(routes http.Handler, tokens *auth.Tokens, clients func() map[string]auth.Scope, log *slog.Logger) http.Handler {
	limited := limits.Requests(routes, MaxBody, isHealthProbe)
	return withRequestID(auth.Handler(auth.Config{Tokens: tokens, Clients: clients, Policy: routePolicy{}, Log: log}, limited))
}

// OnlyHealth serves the health probes of routes, and rejects all other requests with the reason.
func OnlyHealth(routes http.Handler, reason string) http.Handler {
	return withRequestID(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !isHealthProbe(r) {
			problem.Write(w, http.StatusForbidden, reason)
			return
		}
		routes.ServeHTTP(w, r)
	}))
}

// isHealthProbe reports whether a request needs no authentication and is never rejected for overload.
func isHealthProbe(r *http.Request) bool {
	return r.URL.Path == "/livez" || r.URL.Path == "/readyz" || r.URL.Path == servedPath
}

// IsServedWhileStopping reports whether a stopping agent still serves a request. Partners that receive no adverts follow the
// holder through reads of the election, so those must work without interruption until VRRP has resigned. So must connection
// sync, which reports the last connections.
//
// A snapshot that is read for a report is served too, because the holder serves clients while it hands its connections over. Other
// readers would decide by it, and must not count on a director that is about to leave.
func IsServedWhileStopping(r *http.Request) bool {
	isReport := r.URL.Path == snapshotPath && r.Header.Get("For-Report") == "true"
	return r.URL.Path == electionPath || r.URL.Path == connectionSyncPath || isReport
}

// routePolicy defines which scope each route requires.
type routePolicy struct{}

func (routePolicy) IsPublic(r *http.Request) bool   { return isHealthProbe(r) }
func (routePolicy) IsReadOnly(r *http.Request) bool { return isReadOnly(r) }

func (routePolicy) AuthorizeWrite(r *http.Request, who auth.Caller) *problem.Error {
	switch {
	case who.Limit == nil:
		return readOnlyProblem(newCaller(who))
	case isServerRoute(r):
		// The handler checks the token's limit against what the request would change.
		return nil
	default:
		return newProblem(http.StatusForbidden, fmt.Sprintf(
			"token %q may change only real servers (%s): use a token or a certificate with the scope write", who.Name, who.Limit), nil)
	}
}
