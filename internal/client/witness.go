package client

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"strconv"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Witness has the director connect to endpoints that another one holds.
func (c *Client) Witness(ctx context.Context, r spec.WitnessRequest) (report spec.WitnessReport, err error) {
	query := url.Values{"endpoints": {spec.Join(r.Endpoints, ",")}, "handshakes": {strconv.Itoa(r.Handshakes)}}
	if r.UDP {
		query.Set("udp", "true")
	}
	if r.Control {
		query.Set("control", "true")
	}

	// It is urgent, because any reader of the cluster's status can fill this client's slots while the partner is slow.
	probe := request{method: http.MethodGet, path: []string{"v1", "witness"}, query: query, urgent: true}
	err = c.call(ctx, "probe the VIPs", probe, &report)
	return report, err
}

// Undo reverses the verified write of an object that this apply has made. The error has status 404 if there is none.
func (c Collection[Spec, State]) Undo(ctx context.Context, key string, origin Origin) error {
	r := request{method: http.MethodPost, path: []string{"v1", "undo"}, header: origin.header(nil),
		query: url.Values{"kind": {string(c.kind.Kind)}, "key": {key}}}
	return c.client.call(ctx, c.op("undo the change of", key), r, nil)
}

// IsRolledBack reports whether a director has rolled a write back because it stopped traffic.
func IsRolledBack(err error) bool {
	apiErr, ok := errors.AsType[*Error](err)
	return ok && apiErr.Problem.RolledBack
}
