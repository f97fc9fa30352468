package httpapi

import (
	"context"
	"net/http"
	"regexp"
	"slices"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// revocationRecord matches a line of the token file that records a revocation. It has the form of a comment, so it grants nothing.
var revocationRecord = regexp.MustCompile(`(?m)^# revoked (sha256:[0-9a-f]{64}) `)

// RevocationRecord returns the line that records the revocation of a token.
func RevocationRecord(t spec.TokenInfo) string { return "# revoked " + t.Hash + " " + t.Name + "\n" }

// IsRevocationRecord reports whether a line of the token file records a revocation.
func IsRevocationRecord(line string) bool { return revocationRecord.MatchString(line) }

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

// Revoked returns the hashes of the revoked tokens, the latest first. t may be nil. A hash would let a weak token be guessed
// offline, so no response may contain one: a director only sends them to its partners.
func (t *Tokens) Revoked() []string {
	if t == nil {
		return nil
	}
	return t.file.get().revoked
}

// Accepted returns the names of the unexpired entries for any of the tokens. t may be nil.
func (t *Tokens) Accepted(hashes []string) (names []string) {
	if t == nil {
		return nil
	}

	for _, entry := range t.file.get().entries {
		if !entry.hasExpired() && slices.Contains(hashes, entry.hashText()) {
			names = append(names, entry.name)
		}
	}
	return names
}

// parseRevocations returns the hashes of a token file's revocations. Adding a token again undoes its revocation.
func parseRevocations(data []byte, entries []token) (all []string) {
	for _, record := range revocationRecord.FindAllSubmatch(data, spec.MaxRevokedTokens) {
		hash := string(record[1])
		if !slices.ContainsFunc(entries, func(t token) bool { return t.hashText() == hash }) {
			all = append(all, hash)
		}
	}
	return all
}
