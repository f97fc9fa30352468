package client

import (
	"context"
	"net/http"
)

// RequestReview has the director compare itself with the others. An older agent responds with status 404.
func (c *Client) RequestReview(ctx context.Context) error {
	return c.call(ctx, "request a review", request{method: http.MethodGet, path: []string{"v1", "review"}}, nil)
}
