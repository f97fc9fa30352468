package client

import (
	"context"
	"io"
)

// SyncStream opens the stream of derived connection sync. It lasts until the context is done, or the caller closes it. The error
// has status 409 if the director derives no sync.
func (c *Client) SyncStream(ctx context.Context) (io.ReadCloser, error) {
	return c.openStream(ctx, "read the connection sync", c.base.JoinPath("v1", "connection-sync"), "application/octet-stream")
}
