package httpapi

import (
	"context"
	"fmt"
	"net/http"
	"regexp"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// serverRoutes matches the writes that a limited token may attempt. Their handlers check what would change.
var serverRoutes = regexp.MustCompile(`^(PUT|DELETE) /v1/virtual-servers/[^/]+/real-servers(/[^/]+)?$` +
	`|^(POST|DELETE) /v1/virtual-servers/[^/]+/real-servers/[^/]+/drain$|^POST /v1/virtual-servers/[^/]+/real-servers/[^/]+/move-flows$` +
	`|^POST /v1/(missed-changes|skipped-updates|undo)$`)

func isServerRoute(r *http.Request) bool {
	return serverRoutes.MatchString(r.Method + " " + r.URL.EscapedPath())
}

func isServerKind(kind spec.Kind) bool {
	return kind == spec.KindRealServer || kind == spec.KindRealServerGroup
}

// permitted adds the caller's limit to the decision about an object. Dry runs of other kinds stay allowed, as for the read scope.
func permitted(ctx context.Context, kind spec.Kind, key string, decide decision) decision {
	limit := callerOf(ctx).limit
	affectsServers := isServerKind(kind) || kind == spec.KindDrain
	if limit == nil || !affectsServers {
		return decide
	}

	return withinLimit(ctx, func(d spec.Desired) ([]spec.Change, error) {
		// withinLimit sees only changes. The target is checked too, for a request that turns out to change nothing.
		target := spec.Change{Kind: kind, Key: key}
		err := limit.PermitsWrite(target)
		if err == nil && kind != spec.KindRealServerGroup {
			err = limit.Permits(d, []spec.Change{target})
		}
		if err != nil {
			return nil, forbidden(ctx, err)
		}

		return decide(d)
	})
}

// withinLimit fails a decision whose changes exceed the caller's limit.
func withinLimit(ctx context.Context, decide decision) decision {
	return func(d spec.Desired) ([]spec.Change, error) {
		changes, err := decide(d)
		if limit := callerOf(ctx).limit; err == nil && limit != nil {
			if err := limit.Permits(d, changes); err != nil {
				return nil, forbidden(ctx, err)
			}
		}
		return changes, err
	}
}

func forbidden(ctx context.Context, why error) error {
	return newProblem(http.StatusForbidden, fmt.Sprintf("token %q does not allow this: %v", callerOf(ctx).name, why), nil)
}
