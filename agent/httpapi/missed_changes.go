package httpapi

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// registerMissedChanges adds the route by which Terraform records the writes that skipped another director.
func registerMissedChanges(h huma.API, a *api) {
	registerPost(h, huma.Operation{
		OperationID: "missed-changes", Path: "/v1/missed-changes", DefaultStatus: http.StatusNoContent,
		Summary: "Add or remove records of changes that another director has missed; the snapshot and the status list them",
	}, func(ctx context.Context, in spec.MissedChanges) (*struct{}, error) {
		if errs := in.Validate(); errs != nil {
			return nil, invalidFields(http.StatusUnprocessableEntity, errs)
		}
		_, err := a.store.Update(withinLimit(ctx, func(d spec.Desired) ([]spec.Change, error) {
			if len(in.Remember) > 0 && len(d.Missed)+len(in.Remember) > spec.MaxMissedChanges {
				return nil, newProblem(http.StatusInsufficientStorage, fmt.Sprintf("a director records at most %d missed changes: bring the other director back, or remove it from the provider", spec.MaxMissedChanges), nil)
			}
			return in.Changes(d), nil
		}))
		if err != nil {
			return nil, a.errorBeforeStore(err, "store the changes that another director has missed")
		}
		a.writeAudit(ctx, "recorded the changes that another director has missed", slog.String("audit", "missed changes"))
		return nil, nil
	})
}
