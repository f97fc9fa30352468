package impact

import (
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/plan"
)

func TestRecommendedIsExplainedOnceIfAPlanTurnsItOn(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		before, after, applying bool
		unknown                 string
		want                    int
	}{
		"turned on":       {after: true, want: 1},
		"stays off":       {},
		"stays on":        {before: true, after: true},
		"turned off":      {before: true},
		"unknown":         {after: true, unknown: "recommended"},
		"during an apply": {after: true, applying: true},
	} {
		p := NewPlan(nil, &plan.State{})
		if !c.applying {
			p.Refreshed()
		}
		change := Change[spec.VirtualServer]{
			Before: map[string]Present[spec.VirtualServer]{"d1": {"web", spec.VirtualServer{Recommended: c.before}}},
			After:  map[string]spec.VirtualServer{"d1": {Recommended: c.after}},
			Known:  knownExcept(c.unknown),
		}

		first, second := p.ExplainRecommendedService(change), p.ExplainRecommendedService(change)
		if len(first) != c.want || len(second) != 0 {
			t.Errorf("%s: %d and then %d warnings, want %d and then none", name, len(first), len(second), c.want)
		}
	}
}
