package httpapi

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// registerNeighbors takes no address, so a reader cannot direct the probes at a host of its choice.
func registerNeighbors(h huma.API, probe func(context.Context) (spec.Neighborhood, error)) {
	type output struct{ Body spec.Neighborhood }
	huma.Register(h, huma.Operation{
		OperationID: "neighbors", Method: http.MethodGet, Path: "/v1/neighbors", Tags: []string{"director"},
		Summary: "Probe this director's routers with ARP or NDP; a partner that has lost one compares itself with the result",
	}, func(ctx context.Context, _ *struct{}) (*output, error) {
		n, err := probe(ctx)
		return &output{n}, err
	})
}
