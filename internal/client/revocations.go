package client

import (
	"context"
	"net/http"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// UnfinishedRevocations has the director ask its partners whether they accept tokens that it has revoked.
func (c *Client) UnfinishedRevocations(ctx context.Context) (warnings spec.Warnings, err error) {
	err = c.call(ctx, "check the revoked tokens", request{method: http.MethodGet, path: []string{"v1", "revocations"}}, &warnings)
	return warnings, err
}

// AcceptedTokens returns the director's names for those of the tokens that it accepts.
func (c *Client) AcceptedTokens(ctx context.Context, hashes []string) (names []string, err error) {
	r := request{method: http.MethodGet, path: []string{"v1", "accepted-tokens"}, header: parameters{"Token-Hashes": strings.Join(hashes, ",")}.header()}
	err = c.call(ctx, "compare the revoked tokens", r, &names)
	return names, err
}
