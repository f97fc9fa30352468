package httpapi

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lvs-director/terraform-provider-lvs/agent/change/staging"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// registerStage adds the route that ends a stage when no Terraform resource is left to write.
func registerStage(h huma.API, a *api) {
	kind := spec.VirtualServerKind
	huma.Register(h, huma.Operation{
		OperationID: "end-stage", Method: http.MethodDelete, Path: kind.Route + "/stage", DefaultStatus: http.StatusNoContent,
		Tags: []string{kind.Kind.String() + "s"}, Summary: "Put a staged change into effect now, even if it cannot serve",
	}, func(ctx context.Context, in *NamePath) (*struct{}, error) {
		doing := fmt.Sprintf("end the stage of virtual server %q", in.Name)

		staged := false
		_, err := a.update(ctx, func(d spec.Desired) ([]spec.Change, error) {
			if _, exists := d.VirtualServers[in.Name]; !exists {
				return nil, noSuchObject(spec.KindVirtualServer, in.Name)
			}
			_, staged = d.Stages[in.Name]
			if !staged {
				return nil, nil
			}
			return staging.Finish(d, in.Name, time.Now()), nil
		})
		if err != nil || !staged {
			return nil, a.errorBeforeStore(err, doing)
		}

		a.audit(ctx, "end stage", kind.Kind, in.Name, "", "")
		return nil, a.errorAfterStore(a.apply(ctx, kind.Kind, in.Name), doing)
	})
}
