package httpapi

import (
	"context"
	"fmt"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func registerUnfence(h huma.API, a *api, unfence func(instance string) (scripts []string)) {
	k := plainKind(spec.VRRPInstanceKind)

	huma.Register(h, huma.Operation{
		OperationID: "unfence-" + k.id(), Method: http.MethodPost, Path: k.Route + "/unfence", Tags: []string{k.Kind.String() + "s"},
		DefaultStatus: http.StatusNoContent,
		Summary:       "Let this director's superseded database have the VIPs again, without the writes that it lacks; 409 if it has none",
	}, func(ctx context.Context, in *NamePath) (*struct{}, error) {
		if _, err := k.get(ctx, a, in.Name); err != nil {
			return nil, err
		}

		if len(unfence(in.Name)) == 0 {
			return nil, newProblem(http.StatusConflict, fmt.Sprintf("VRRP instance %q tracks no superseded database on this director, "+
				"so nothing has changed; lvs-agent status --cluster names the director and instance of a fence", in.Name), nil)
		}

		a.snapshots.Invalidate()
		a.audit(ctx, "unfence", k.Kind, in.Name, "", "")
		return nil, nil
	})
}
