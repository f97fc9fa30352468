package client

import (
	"context"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

type omitTrafficKey struct{}

// OmitTraffic returns a context in which Status and Cluster may return no traffic counters. These are most of a large response.
func OmitTraffic(ctx context.Context, omit bool) context.Context {
	return context.WithValue(ctx, omitTrafficKey{}, omit)
}

// OmitsTraffic returns what OmitTraffic has set.
func OmitsTraffic(ctx context.Context) bool {
	omit, _ := ctx.Value(omitTrafficKey{}).(bool)
	return omit
}

// Serving reads whether the cluster's services are served and redundant.
func (c *Client) Serving(ctx context.Context) (*spec.Serving, error) {
	var s spec.Serving
	const op = "read whether the services are served"
	if err := c.call(ctx, op, request{method: http.MethodGet, path: []string{"v1", "serving"}}, &s); err != nil {
		return nil, err
	}
	return &s, nil
}

// History reads the matching changes, oldest first.
func (c *Client) History(ctx context.Context, f spec.HistoryFilter) (h spec.History, err error) {
	query := parameters{"name": f.Name, "caller": f.Caller, "limit": strconv.Itoa(f.Limit)}.query()
	if !f.Since.IsZero() {
		query.Set("since", f.Since.UTC().Format(time.RFC3339))
	}
	err = c.query(ctx, "read the history", "history", query, &h)
	return h, err
}

// Connections reads the matching entries of the kernel's connection table.
func (c *Client) Connections(ctx context.Context, f spec.ConnectionFilter) (t spec.Connections, err error) {
	query := parameters{"client": f.Client, "virtual_server": f.VirtualServer, "real_server": f.RealServer,
		"state": f.State, "limit": strconv.Itoa(f.Limit)}.query()
	err = c.query(ctx, "read the connections", "connections", query, &t)
	return t, err
}

func (c *Client) query(ctx context.Context, op, route string, query url.Values, out any) error {
	return c.call(ctx, op, request{method: http.MethodGet, path: []string{"v1", route}, query: query}, out)
}

// parameters are query parameters or headers. Empty ones are not sent.
type parameters map[string]string

// flag is the value of a boolean parameter that defaults to false.
func flag(set bool) string {
	if set {
		return "true"
	}
	return ""
}

func (p parameters) query() url.Values { return setAll(url.Values{}, p) }

func (p parameters) header() http.Header { return setAll(http.Header{}, p) }

func setAll[T interface{ Set(name, value string) }](into T, p parameters) T {
	for name, value := range p {
		if value != "" {
			into.Set(name, value)
		}
	}
	return into
}
