package auth

import (
	"context"
	"net/http"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/api/httpserver"
	"github.com/lvs-director/terraform-provider-lvs/agent/api/problem"
	"github.com/lvs-director/terraform-provider-lvs/agent/support/housekeeping"
	"github.com/lvs-director/terraform-provider-lvs/agent/support/quota"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
)

// reauthorizeInterval is how often the credentials of a stream or long poll are checked again. Connection sync keeps
// a stream open for good, so the checks share the wakeups of its hellos.
const reauthorizeInterval = time.Second

// reauthorizeKey is the context key of a func() *problem.Error that authorizes the request again.
type reauthorizeKey struct{}

// serveUntilRevoked serves an authorized request, and cancels a read when its credentials are revoked or expire. Writes
// are not canceled halfway; their handler calls Reauthorize once the body has arrived.
func (a *authenticator) serveUntilRevoked(w http.ResponseWriter, r *http.Request, who Caller) {
	httpserver.AttributeConnection(r, who.account, who.Scope == ScopeWrite && !a.Policy.IsReadOnly(r))

	ctx := context.WithValue(r.Context(), callerKey{}, who)
	ctx = quota.WithAccount(ctx, who.account)
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	// The watcher needs a copy, because it may still be reading the request when the handler returns.
	original := r.Clone(ctx)
	ctx = context.WithValue(ctx, reauthorizeKey{}, func() *problem.Error {
		_, rejection := a.authorize(original)
		if rejection != nil {
			a.Log.Warn("closed a request whose credentials are no longer valid", "source", who.Source, "caller", who.Name,
				"method", original.Method, "path", original.URL.Path)
		}
		return rejection
	})

	if r.Method == http.MethodGet || r.Method == http.MethodHead {
		watcher := time.AfterFunc(housekeeping.Until(reauthorizeInterval), func() {
			defer cancel()
			awaitRevocation(ctx)
		})
		defer watcher.Stop()
	}

	a.next.ServeHTTP(w, r.WithContext(ctx))
}

// awaitRevocation returns when a request has ended or is no longer authorized.
func awaitRevocation(ctx context.Context) {
	for Reauthorize(ctx) == nil {
		if !goroutine.Sleep(ctx, housekeeping.Until(reauthorizeInterval)) {
			return
		}
	}
}

// Reauthorize returns a problem if the credentials of a request in progress are no longer valid.
func Reauthorize(ctx context.Context) *problem.Error {
	if check, ok := ctx.Value(reauthorizeKey{}).(func() *problem.Error); ok {
		return check()
	}
	return nil
}
