package edits

import (
	"fmt"
	"testing"

	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

func TestVIPWithTooManyPossibleSourcesCountsAsCertain(t *testing.T) {
	for sources, want := range map[int]string{
		maxTentativeSources:     "compound moves updates vip+?",
		maxTentativeSources + 1: "compound moves updates vip+",
	} {
		var plan []resource
		for n := range sources {
			plan = append(plan, unknownVIPs(fmt.Sprint("vi", n)))
		}
		plan = append(plan, web(`"address":"192.0.2.101"`))

		if got := announced(t, planAll(t, st.Snapshot(st.State()), plan...)); got != want {
			t.Errorf("%d sources: %q, want %q", sources, got, want)
		}
	}
}
