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
