package httpapi

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	revocationsPath    = "/v1/revocations"
	acceptedTokensPath = "/v1/accepted-tokens"
)

// Revocations compares revoked tokens between directors.
type Revocations interface {
	// Unfinished asks the partners, and warns of each token that one accepts although this director has revoked it.
	Unfinished(context.Context) spec.Warnings
	// Accepted returns this director's names for those of the tokens that it accepts.
	Accepted(hashes []string) []string
}

// registerRevocations adds the routes that compare revoked tokens. Neither changes anything, so a compromised director cannot
// lock clients out of another one.
func registerRevocations(h huma.API, revocations Revocations) {
	type warningsOutput struct{ Body spec.Warnings }
	huma.Register(h, huma.Operation{
		OperationID: "revocations", Method: http.MethodGet, Path: revocationsPath, Tags: []string{"director"},
		Summary: "Warn of tokens that this director has revoked, and that a reachable partner still accepts",
	}, func(ctx context.Context, _ *struct{}) (*warningsOutput, error) {
		return &warningsOutput{revocations.Unfinished(ctx).WithSteps()}, nil
	})

	// It uses GET, because directors have read-only access to each other. The hashes are in a header, because URLs end up in logs.
	type hashesInput struct {
		Hashes []string `header:"Token-Hashes" doc:"comma-separated hashes of revoked tokens, each as sha256:HEX"`
	}
	type namesOutput struct{ Body []string }
	huma.Register(h, huma.Operation{
		OperationID: "accepted-tokens", Method: http.MethodGet, Path: acceptedTokensPath, Tags: []string{"director"},
		Summary: "Return the names under which this director accepts tokens that a partner has revoked",
	}, func(ctx context.Context, in *hashesInput) (*namesOutput, error) {
		// Any other reader could test many guesses per request, and leave no failure in the log.
		who := callerOf(ctx)
		if !who.isPartner() && !who.writesAll() {
			return nil, newProblem(http.StatusForbidden,
				"only a partner may compare tokens: set partners.cert_file to a certificate named "+spec.ReaderName, nil)
		}
		return &namesOutput{revocations.Accepted(in.Hashes)}, nil
	})
}
