package httpapi

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"
)

type reviewInput struct {
	Priorities bool `query:"priorities" doc:"only read the planned_priority of the other directors, and respond afterward"`
}

// registerReview uses GET because directors have read-only access to each other. The caller supplies no facts, so it
// can only start a move that the ranking already calls for.
func registerReview(h huma.API, review func(), readPriorities func(context.Context)) {
	huma.Register(h, huma.Operation{
		OperationID: "review", Method: http.MethodGet, Path: "/v1/review", Tags: []string{"director"},
		Summary: "Have this director compare itself with the others, as it does after an election",
	}, func(ctx context.Context, in *reviewInput) (*struct{}, error) {
		if in.Priorities {
			readPriorities(ctx)
		} else {
			review()
		}
		return &struct{}{}, nil
	})
}
