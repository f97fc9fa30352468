package httpapi

import (
	"context"
	"log/slog"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Partners are the other directors of the cluster.
type Partners interface {
	// Told returns the partners' endpoints, as last sent by Terraform. It never returns nil.
	Told() spec.Partners
	// Tell replaces the partners' endpoints.
	Tell(spec.Partners) error
	// Cluster queries the status of all directors.
	Cluster(context.Context) spec.Cluster
}

type clusterOutput struct{ Body spec.Cluster }

// registerCluster adds the routes about the other directors.
func registerCluster(h huma.API, a *api, partners Partners) {
	huma.Register(h, huma.Operation{
		OperationID: "cluster", Method: http.MethodGet, Path: "/v1/cluster", Tags: []string{"director"},
		Summary: "Read the status of this director and of the other directors that it knows",
	}, func(ctx context.Context, in *statusInput) (*clusterOutput, error) {
		return &clusterOutput{partners.Cluster(client.OmitTraffic(ctx, in.OmitTraffic))}, nil
	})

	registerJSON(h, huma.Operation{
		OperationID: "tell-partners", Method: http.MethodPut, Path: "/v1/partners", DefaultStatus: http.StatusNoContent,
		Summary:     "Set the endpoints of the other directors, by name",
		Description: "The Terraform provider calls this when it makes a change. Endpoints in agent.hcl take precedence.",
	}, func(ctx context.Context, endpoints spec.Partners) (*struct{}, error) {
		errs := endpoints.Validate()
		for name, endpoint := range endpoints {
			if err := client.CheckEndpoint(endpoint); err != nil {
				errs = append(errs, spec.FieldError{Pointer: "/" + name, Detail: err.Error()})
			}
		}
		if errs != nil {
			return nil, invalidFields(http.StatusUnprocessableEntity, errs)
		}

		if err := partners.Tell(endpoints); err != nil {
			return nil, a.errorBeforeStore(err, "store the endpoints of the other directors")
		}

		a.snapshots.Invalidate()
		a.writeAudit(ctx, "received the endpoints of the other directors", slog.String("audit", "partners"), slog.Any("partners", endpoints))
		return nil, nil
	})
}
