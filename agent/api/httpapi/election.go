package httpapi

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const electionPath = "/v1/election"

type electionInput struct {
	Prompt bool `query:"prompt" doc:"also have this director read the same from its partners"`
}

// registerElection lets any reader send a prompt. A prompt carries no facts, so it cannot decide an election.
func registerElection(h huma.API, read func(ctx context.Context, prompt bool) (spec.Election, error)) {
	type output struct{ Body spec.Election }
	huma.Register(h, huma.Operation{
		OperationID: "election", Method: http.MethodGet, Path: electionPath, Tags: []string{"director"},
		Summary: "Read what this director's VRRP adverts would report; partners use it when adverts do not arrive",
	}, func(ctx context.Context, in *electionInput) (*output, error) {
		e, err := read(ctx, in.Prompt)
		if err != nil {
			return nil, newProblem(http.StatusServiceUnavailable, "VRRP is not running on this director: try again", nil)
		}
		return &output{e}, nil
	})
}
