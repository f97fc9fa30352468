package doctor

import (
	"context"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func advertsAtOdds() Cause {
	return Cause{
		Name:    "adverts_at_odds",
		Symptom: "Risk of a split brain, or an unrelated router uses the same `virtual_router_id`: another router's adverts do not match this instance",
		Remedy:  "Use the same settings on both directors, or another ID, as the finding describes",
		find: func(_ context.Context, d *Director) (spec.Warnings, error) {
			return slices.DeleteFunc(d.Status.AllWarnings(), func(w spec.Warning) bool { return w.Code != spec.WarningOtherRouters }), nil
		},
	}
}
