package doctor

import (
	"context"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func advertsAtOdds() Cause {
	return Cause{
		Name:    "adverts_at_odds",
		Symptom: "both directors are active, or a stranger has the same `virtual_router_id`: another router's adverts do not fit",
		Remedy:  "the same settings on both, or another id, as the finding says",
		find: func(_ context.Context, d *Director) (spec.Warnings, error) {
			return slices.DeleteFunc(d.Status.AllWarnings(), func(w spec.Warning) bool { return w.Code != spec.WarningOtherRouters }), nil
		},
	}
}
