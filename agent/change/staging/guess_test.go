package staging

import (
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

func TestPlansThatNoWriteCanTellApartAreRivals(t *testing.T) {
	t.Parallel()
	onlyUpdate := note("b", simple, updates)

	for name, c := range map[string]struct {
		notes notes
		write spec.Change
		want  bool
	}{
		"the only plan":                   {notes: notes{note("a", updates, adds3)}, write: st.Web(check)},
		"both plans continue":             {notes: notes{note("b", updates, adds3), note("a", updates, adds3)}, write: st.Web(check)},
		"both plans are complete":         {notes: notes{onlyUpdate, note("a", updates)}, write: st.Web(check)},
		"one plan awaits a server":        {notes: notes{onlyUpdate, note("a", updates, adds3)}, write: st.Web(check), want: true},
		"one plan awaits unknown servers": {notes: notes{onlyUpdate, note("a", updates, addsUnknown)}, write: st.Web(check), want: true},
		"one plan awaits a VIP":           {notes: notes{onlyUpdate, note("a", updates, addsVIP)}, write: st.Web(check), want: true},
		"one plan has no writes left":     {notes: notes{note("b", simple), note("a", adds3)}, write: st.Web()},
	} {
		before := planned(c.notes)
		after := st.With(before, c.write)

		if _, got := SmallerRival(PlanOf(before, after, "web", applier), before, after, applier); got != c.want {
			t.Errorf("%s: there is a rival: %t, want %t", name, got, c.want)
		}
	}
}

func TestPlansDisputeAVIPIfOnlyOneMovesItsService(t *testing.T) {
	t.Parallel()
	move := note("a", updates, moves, dropsVIP)

	for want, all := range map[bool]notes{false: {move}, true: {note("b", updates, dropsVIP), move}} {
		before := planned(all)
		plan := PlanOf(before, st.With(before, st.Instance("vi", 101)), "web", applier)

		if got := plan.DisputesVIP(before); got != want {
			t.Errorf("with %d plans, the VIP is disputed: %t", len(all), got)
		}
	}
}
