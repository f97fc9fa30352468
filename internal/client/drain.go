package client

import (
	"context"
	"net/http"
	"net/url"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// DrainScope says for which directors a drain or its end is meant. The caller sends the request to each of them.
type DrainScope bool

// A director that misses a request for AllDirectors copies it from a partner.
const (
	SomeDirectors DrainScope = false
	AllDirectors  DrainScope = true
)

func (c *Client) drainRequest(method, key string, scope DrainScope) request {
	r := request{method: method, path: c.RealServers().path(key, "drain")}
	if scope == AllDirectors {
		r.query = url.Values{"cluster": {"true"}}
	}
	return r
}

// Drain stops new connections to a real server until EndDrain, and returns the server. key is its import id.
func (c *Client) Drain(ctx context.Context, key string, scope DrainScope) (*spec.Object[spec.RealServer, spec.RealServerStatus], error) {
	return c.RealServers().object(ctx, "drain real server "+key, c.drainRequest(http.MethodPost, key, scope))
}

// MoveFlows takes a drained real server out of the IPVS table, so that its UDP flows move. The error has status 409 if they cannot.
func (c *Client) MoveFlows(ctx context.Context, key string) error {
	return c.call(ctx, "move the flows of real server "+key, request{method: http.MethodPost, path: c.RealServers().path(key, "move-flows")}, nil)
}

// EndDrain lets a real server receive new connections again. It succeeds even if the server is not drained.
func (c *Client) EndDrain(ctx context.Context, key string, scope DrainScope) error {
	return c.call(ctx, "end the drain of real server "+key, c.drainRequest(http.MethodDelete, key, scope), nil)
}
