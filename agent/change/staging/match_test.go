package staging

import (
	"net/netip"
	"testing"

	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

func TestPlanIsCompleteOnceItsServersAreStored(t *testing.T) {
	t.Parallel()
	type weights = map[netip.AddrPort]int
	for name, c := range map[string]struct {
		weights           weights
		addsUnknown, want bool
	}{
		"it changes no server":     {want: true},
		"its server is stored":     {weights: weights{st.Address(1): 1}, want: true},
		"a server is missing":      {weights: weights{st.Address(9): 1}, want: false},
		"an address is unknown":    {addsUnknown: true, want: false},
		"it only removes a server": {weights: weights{st.Address(1): 0}, want: false},
	} {
		p := Plan{service: "web"}
		p.Weights, p.AddsUnknown = c.weights, c.addsUnknown
		if got := p.isComplete(st.State(st.Web(), st.Server(1))); got != c.want {
			t.Errorf("%s: complete: %t", name, got)
		}
	}
}

func TestStageWithoutWeightWaitsForThePlanThatAddsServers(t *testing.T) {
	t.Parallel()
	all := notes{byReader(note("adds", updates, adds3)), note("complete", updates)}

	for name, c := range map[string]struct {
		given changes
		want  string
	}{
		"a server has weight":  {changes{st.Stage(st.State()), st.Delete(1)}, "complete"},
		"no server has weight": {changes{st.Stage(st.State()), st.Delete(1), st.Weight(2, 0)}, "adds"},
		"there is no stage":    {changes{st.Delete(1), st.Weight(2, 0)}, "complete"},
	} {
		before := planned(all, c.given...)
		if got := PlanOf(before, st.With(before, st.Web(check)), "web", applier).id; got != c.want {
			t.Errorf("%s: the write follows %q, want %q", name, got, c.want)
		}
	}
}
