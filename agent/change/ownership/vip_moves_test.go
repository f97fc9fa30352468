package ownership

import (
	"fmt"
	"net/netip"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

func removal(options ...noteOption) spec.Change {
	return vipNote(spec.PlannedVIP{Address: st.VIP(100)}, options)
}

func addition(options ...noteOption) spec.Change {
	return vipNote(spec.PlannedVIP{Address: st.VIP(100), To: spec.KindAnycastAddress.Named("a")}, options)
}

func vipNote(vip spec.PlannedVIP, options []noteOption) spec.Change {
	return note(spec.KindVRRPInstance, append(options, func(n *spec.PlanNote) { n.VIP = &vip })...)
}

func TestVIPMoveNeedsBothHalvesInOnePlan(t *testing.T) {
	const instance = spec.KindVRRPInstance
	for name, c := range map[string]struct {
		plan  string
		given given
		want  string
	}{
		"move":                       {"", given{removal(), addition()}, "vi>a planned;"},
		"planned twice":              {"", given{removal(), addition(), removal(otherPlan), addition(otherPlan)}, "vi>a planned;"},
		"halves of two plans":        {"", given{removal(), addition(otherPlan)}, ""},
		"another plan only removes":  {"", given{removal(), addition(), removal(otherPlan)}, "vi>a ambiguous planned;"},
		"another plan only adds":     {"", given{removal(), addition(), addition(otherPlan)}, "vi>a contested planned;"},
		"plan ID of the move":        {"p", given{removal(), addition(), removal(otherPlan)}, "vi>a planned;"},
		"plan ID of the removal":     {"q", given{removal(), addition(), removal(otherPlan)}, ""},
		"own process only removes":   {spec.AnyPlan, given{removal(), addition(), removal(otherPlan, inRun("this"))}, ""},
		"own workspace only removes": {"", given{removal(elsewhere), addition(elsewhere), removal(otherPlan)}, ""},
		"moved saved plan":           {spec.AnyPlan, given{removal(elsewhere), addition(elsewhere), removal(inPlan("replan"))}, "vi>a planned;"},
		"source was destroyed":       {"", given{released(instance), addition()}, "vi>a orphaned planned;"},
		"source awaits a resource":   {"", given{released(instance), note(instance, moves), addition()}, ""},
		"another plan keeps source":  {"", given{released(instance), note(instance, moves, otherPlan), removal(), addition()}, "vi>a orphaned planned;"},
		"this plan keeps source":     {"", given{released(instance), note(instance, moves), removal(), addition()}, "vi>a planned;"},
		"first half is applied":      {"", given{removal(), addition(), st.Anycast("a", 100)}, "vi>a planned shared;"},
		"shared without a plan":      {"", given{st.Anycast("a", 100)}, "a>vi shared;vi>a shared;"},
	} {
		got := ""
		for _, m := range resource("r", c.plan).VIPMoves(state(c.given)) {
			got += fmt.Sprintf("%s>%s %s;", m.From.Name, m.To.Name, st.Flags(map[string]bool{
				"planned": m.Planned, "shared": m.Shared, "orphaned": m.Orphaned, "contested": m.Contested, "ambiguous": m.Ambiguous}))
		}
		if got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

func TestWriteUsesUpVIPNotes(t *testing.T) {
	d := state(given{removal(), addition(), removal(otherPlan), removal(inPlan("far"), elsewhere),
		note(spec.KindVRRPInstance, moves, inPlan("rename"))})
	for want, remaining := range map[string][]netip.Addr{"far q rename": {st.VIP(100)}, "rename": nil} {
		left := map[string]bool{}
		after := st.With(d, resource("r", "").ForgetVIPNotes(d, spec.KindVRRPInstance.Named("vi"), remaining)...)
		for _, n := range after.PlanNotes[spec.OwnershipKey(spec.KindVRRPInstance, "vi")] {
			left[n.Plan] = true
		}
		if got := st.Flags(left); got != want {
			t.Errorf("with VIPs %v: plans %q remain, want %q", remaining, got, want)
		}
	}
}

func TestKeepingVIPsWithdrawsOnlyRemovals(t *testing.T) {
	instance := spec.KindVRRPInstance.Named("vi")
	for name, c := range map[string]struct {
		given           given
		changes, shared int
	}{
		"no removal":            {given{addition(), note(instance.Kind, moves), st.Anycast("a", 100)}, 0, 0},
		"removal":               {given{removal()}, 1, 0},
		"first half is applied": {given{removal(), addition(), st.Anycast("a", 100)}, 1, 1},
	} {
		changes, shared := resource("r", "").KeepVIPs(state(c.given), instance)
		if len(changes) != c.changes || len(shared) != c.shared {
			t.Errorf("%s: %d changes and shared VIPs %v, want %d and %d", name, len(changes), shared, c.changes, c.shared)
		}
	}
}
