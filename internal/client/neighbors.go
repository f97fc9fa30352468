package client

import (
	"context"
	"net/http"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Neighbors has the director probe its routers.
func (c *Client) Neighbors(ctx context.Context) (n spec.Neighborhood, err error) {
	err = c.call(ctx, "probe the routers", request{method: http.MethodGet, path: []string{"v1", "neighbors"}, urgent: true}, &n)
	return n, err
}
