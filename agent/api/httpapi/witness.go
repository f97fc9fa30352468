package httpapi

import (
	"context"
	"fmt"
	"net/http"
	"net/netip"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lvs-director/terraform-provider-lvs/agent/api/httpserver"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

type witnessInput struct {
	Endpoints  string `query:"endpoints" required:"true" example:"192.0.2.100:80" doc:"up to 100 comma-separated endpoints on the VIPs of this director's VRRP instances"`
	Handshakes int    `query:"handshakes" default:"1" minimum:"1" maximum:"16" doc:"how many to make with each endpoint"`
	UDP        bool   `query:"udp" doc:"instead of handshakes, send the query of this director's tracker for the same UDP port"`
	Control    bool   `query:"control" doc:"repeat each failed probe of a configured endpoint with the active router's own address"`
}

func registerWitness(h huma.API, probe func(context.Context, spec.WitnessRequest) spec.WitnessReport) {
	type output struct{ Body spec.WitnessReport }
	huma.Register(h, huma.Operation{
		OperationID: "witness", Method: http.MethodGet, Path: "/v1/witness", Tags: []string{"director"},
		Summary: "Send TCP handshakes to VIPs that another director holds, as a client would; none is completed",
	}, func(ctx context.Context, in *witnessInput) (*output, error) {
		if strings.Count(in.Endpoints, ",") >= spec.MaxWitnessEndpoints {
			return nil, newProblem(http.StatusUnprocessableEntity, fmt.Sprintf("endpoints: use at most %d", spec.MaxWitnessEndpoints), nil)
		}

		r := spec.WitnessRequest{Handshakes: in.Handshakes, UDP: in.UDP, Control: in.Control}
		for text := range strings.SplitSeq(in.Endpoints, ",") {
			endpoint, err := netip.ParseAddrPort(text)
			if err != nil || endpoint.Port() == 0 {
				return nil, newProblem(http.StatusUnprocessableEntity,
					fmt.Sprintf("endpoints: %q is not an address with a port: write 192.0.2.100:80 or [2001:db8::100]:80", abbreviate(text)), nil)
			}
			r.Endpoints = append(r.Endpoints, endpoint)
		}

		report := probe(ctx, r)
		report.Segments = httpserver.SegmentsOf(ctx)
		return &output{report}, nil
	})
}
