package trial

import (
	"net/netip"
	"slices"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

func TestStageThatLacksOnlyItsVIPKeepsNoSpareServer(t *testing.T) {
	t.Parallel()
	type weights = map[netip.AddrPort]int
	for name, c := range map[string]struct {
		blocked   string
		planned   weights
		healthy   netip.AddrPort
		immediate []netip.AddrPort
	}{
		"a spare server":           {"no VIP", nil, st.Address(1), []netip.AddrPort{st.Address(2)}},
		"the plan removes another": {"no VIP", weights{st.Address(3): 0}, st.Address(1), []netip.AddrPort{st.Address(2)}},
		"the last healthy server":  {"no VIP", nil, st.Address(2), nil},
		"the plan replaces it":     {"no VIP", weights{st.Address(4): 1}, st.Address(1), nil},
		"more writes follow":       {"", nil, st.Address(1), nil},
	} {
		before := st.State(st.Weight(3, 0))
		removal := change{"web", before, st.With(before, st.Delete(2))}
		s := serviceWrite{stored: removal, whole: removal, healthy: []netip.AddrPort{c.healthy}}
		s.Kind, s.plan.Weights = spec.KindRealServer, c.planned
		if got := s.stageVerdict(spec.StagedIncompletePlan, c.blocked).immediate; !slices.Equal(got, c.immediate) {
			t.Errorf("%s: %v leave immediately, want %v", name, got, c.immediate)
		}
	}
}
