package client

import (
	"context"
	"net/http"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// PlanNotes summarizes the matching plan notes.
func (c *Client) PlanNotes(ctx context.Context, f spec.PlanNoteFilter) ([]spec.PlanNoteSummary, error) {
	return records[spec.PlanNoteSummary](ctx, c, "list the plan notes", planNotesRequest(http.MethodGet, f))
}

// ClearPlanNotes deletes the matching plan notes, and summarizes them.
func (c *Client) ClearPlanNotes(ctx context.Context, f spec.PlanNoteFilter) ([]spec.PlanNoteSummary, error) {
	return records[spec.PlanNoteSummary](ctx, c, "delete plan notes", planNotesRequest(http.MethodDelete, f))
}

// MissedChanges reads the matching records of changes that other directors have missed.
func (c *Client) MissedChanges(ctx context.Context, f spec.MissedChangeFilter) ([]spec.MissedChange, error) {
	return records[spec.MissedChange](ctx, c, "list the missed changes", missedChangesRequest(http.MethodGet, f))
}

// ClearMissedChanges deletes the matching records, and returns them.
func (c *Client) ClearMissedChanges(ctx context.Context, f spec.MissedChangeFilter) ([]spec.MissedChange, error) {
	return records[spec.MissedChange](ctx, c, "delete missed changes", missedChangesRequest(http.MethodDelete, f))
}

func planNotesRequest(method string, f spec.PlanNoteFilter) request {
	return request{method: method, path: []string{"v1", "plan-notes"}, query: parameters{"name": f.Name, "caller": f.Caller}.query()}
}

func missedChangesRequest(method string, f spec.MissedChangeFilter) request {
	return request{method: method, path: []string{"v1", "missed-changes"}, query: parameters{"name": f.Name, "director": f.Director}.query()}
}

func records[Record any](ctx context.Context, c *Client, op string, r request) ([]Record, error) {
	var list struct {
		Items []Record `json:"items"`
	}
	err := c.call(ctx, op, r, &list)
	return list.Items, err
}
