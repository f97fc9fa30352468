package client

import (
	"context"
	"net/http"
)

// RequestReview has the director compare itself with the others.
func (c *Client) RequestReview(ctx context.Context) error {
	return c.call(ctx, "request a review", request{method: http.MethodGet, path: []string{"v1", "review"}}, nil)
}

// RequestPriorityReview returns when the director has read the priorities that the others plan.
func (c *Client) RequestPriorityReview(ctx context.Context) error {
	r := request{method: http.MethodGet, path: []string{"v1", "review"}, query: parameters{"priorities": flag(true)}.query()}
	return c.call(ctx, "announce a priority", r, nil)
}
