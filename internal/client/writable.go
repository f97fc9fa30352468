package client

import (
	"context"
	"net/http"
)

// Writable returns an error if the director's disk does not complete a write.
func (c *Client) Writable(ctx context.Context) error {
	return c.call(ctx, "test the disk", request{method: http.MethodGet, path: []string{"v1", "writable"}}, nil)
}
