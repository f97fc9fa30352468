package serving_test

import (
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestOnlyEvidenceCutsADirectorOff(t *testing.T) {
	t.Parallel()
	for state, want := range map[spec.NetworkState]bool{
		{Reason: spec.ReasonCutOff}:                     true,
		{Reason: spec.ReasonNoNeighbor, NoRouter: true}: true,
		{Reason: spec.ReasonNoNeighbor}:                 false,
		{Reason: spec.ReasonRouterLost, NoRouter: true}: false,
		{}: false,
	} {
		if got := serving.IsCutOff(state); got != want {
			t.Errorf("%+v: got %t", state, got)
		}
	}
}
