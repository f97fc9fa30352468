package client

import (
	"context"
	"net/http"
	"net/url"
)

// MayDrain returns an error of status 401 or 403 unless the credential may drain a real server. It changes nothing.
//
// The drain routes have no dry run. A conditional dry run of a delete requires the same rights.
func (c *Client) MayDrain(ctx context.Context, key string) error {
	err := c.call(ctx, "check the permission to drain real server "+key, request{
		method: http.MethodDelete, path: c.RealServers().path(key),
		query: url.Values{"dry_run": {"true"}}, header: http.Header{"If-Match": {`"never"`}},
	}, nil)
	if IsStatus(err, http.StatusPreconditionFailed) {
		return nil
	}
	return err
}
