package httpapi

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const missedChangesPath = "/v1/missed-changes"

// registerMissedChanges adds the route by which Terraform records the writes that skipped another director.
func registerMissedChanges(h huma.API, a *api) {
	registerJSON(h, huma.Operation{
		OperationID: "missed-changes", Method: http.MethodPost, Path: missedChangesPath, DefaultStatus: http.StatusNoContent,
		Summary: "Add or remove records of changes that another director has missed; the snapshot and the status list them",
	}, func(ctx context.Context, in spec.MissedChanges) (*struct{}, error) {
		errs := in.Validate()
		if errs == nil {
			errs = in.ValidateDirectors(a.config.Partners.Told())
		}
		if errs != nil {
			return nil, invalidFields(http.StatusUnprocessableEntity, errs)
		}

		_, err := a.store.Update(withinLimit(ctx, func(d spec.Desired) ([]spec.Change, error) {
			if !in.Fits(d) {
				return nil, newProblem(http.StatusInsufficientStorage, fmt.Sprintf("a director records at most %d missed changes per "+
					"virtual server: bring the other director back, or remove it from the provider", spec.MaxMissedChanges), nil)
			}
			return in.Changes(d), nil
		}))
		if err != nil {
			return nil, a.errorBeforeStore(err, "store the changes that another director has missed")
		}

		a.writeAudit(ctx, "recorded the changes that another director has missed", slog.String("audit", "missed changes"))
		return nil, nil
	})

	registerMissedChangeList(h, a)
}

// registerMissedChangeList adds the routes by which operators inspect and delete the records.
func registerMissedChangeList(h huma.API, a *api) {
	type output struct{ Body spec.MissedChangeList }
	huma.Register(h, huma.Operation{
		OperationID: "list-missed-changes", Method: http.MethodGet, Path: missedChangesPath, Tags: []string{"director"},
		Summary: "List this director's records of changes that other directors have missed",
	}, func(_ context.Context, filter *spec.MissedChangeFilter) (*output, error) {
		return &output{filter.Select(a.store.Desired())}, nil
	})

	huma.Register(h, huma.Operation{
		OperationID: "clear-missed-changes", Method: http.MethodDelete, Path: missedChangesPath, Tags: []string{"director"},
		Summary:                      "Delete records of missed changes, and list them. Their director may then take traffic without those changes",
		RejectUnknownQueryParameters: true, // a misspelled filter would select all records
	}, func(ctx context.Context, filter *spec.MissedChangeFilter) (*output, error) {
		var out output
		_, err := a.store.Update(func(d spec.Desired) ([]spec.Change, error) {
			out.Body = filter.Select(d)
			return spec.MissedChanges{Forget: out.Body.Items}.Changes(d), nil
		})
		if err != nil {
			return nil, a.errorBeforeStore(err, "delete records of missed changes")
		}

		a.writeAudit(ctx, "deleted records of missed changes", slog.String("audit", "clear missed changes"),
			slog.String("name", filter.Name), slog.String("partners", filter.Director))
		return &out, nil
	})
}
