package client

import (
	"context"
	"net/http"
)

// Writable returns an error if the director's disk does not complete a write. An agent that is too old to test that passes.
func (c *Client) Writable(ctx context.Context) error {
	err := c.call(ctx, "test the disk", request{method: http.MethodGet, path: []string{"v1", "writable"}}, nil)
	if IsStatus(err, http.StatusNotFound) {
		return nil
	}
	return err
}
