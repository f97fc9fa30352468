package client

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Serving reads whether the cluster's services are served and redundant. An older agent responds with status 404.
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
	query := queryOf(map[string]string{"name": f.Name, "caller": f.Caller, "limit": strconv.Itoa(f.Limit)})
	if !f.Since.IsZero() {
		query.Set("since", f.Since.UTC().Format(time.RFC3339))
	}
	err = c.query(ctx, "read the history", "history", query, &h)
	return h, err
}

// Connections reads the matching entries of the kernel's connection table.
func (c *Client) Connections(ctx context.Context, f spec.ConnectionFilter) (t spec.Connections, err error) {
	query := queryOf(map[string]string{"client": f.Client, "virtual_server": f.VirtualServer, "real_server": f.RealServer,
		"state": f.State, "limit": strconv.Itoa(f.Limit)})
	err = c.query(ctx, "read the connections", "connections", query, &t)
	return t, err
}

var errAgentTooOld = errors.New("the running agent is too old for this: run lvs-agent upgrade on that director")

func (c *Client) query(ctx context.Context, op, route string, query url.Values, out any) error {
	err := c.call(ctx, op, request{method: http.MethodGet, path: []string{"v1", route}, query: query}, out)
	if IsStatus(err, http.StatusNotFound) {
		return errors.Join(err, errAgentTooOld)
	}
	return err
}

func queryOf(parameters map[string]string) url.Values {
	query := url.Values{}
	for name, value := range parameters {
		if value != "" {
			query.Set(name, value)
		}
	}
	return query
}
