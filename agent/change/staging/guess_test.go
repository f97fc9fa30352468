package staging

import (
	"strings"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/change/ownership"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

func TestPlansThatNoWriteCanTellApartAreRivals(t *testing.T) {
	t.Parallel()
	onlyUpdate := note("b", simple, updates)
	smaller, larger := note("b", updates, adds3), note("a", updates, writes(weightOf{3: 1, 4: 1}))
	replaces1 := note("a", updates, removes1, adds3)

	for name, c := range map[string]struct {
		notes notes
		write spec.Change
		want  bool
	}{
		"the only plan":                    {notes: notes{note("a", updates, adds3)}, write: st.Web(check)},
		"both plans continue":              {notes: notes{note("b", updates, adds3), note("a", updates, adds3)}, write: st.Web(check)},
		"both plans are complete":          {notes: notes{onlyUpdate, note("a", updates)}, write: st.Web(check)},
		"one plan awaits a server":         {notes: notes{onlyUpdate, note("a", updates, adds3)}, write: st.Web(check), want: true},
		"one plan awaits unknown servers":  {notes: notes{onlyUpdate, note("a", updates, addsUnknown)}, write: st.Web(check), want: true},
		"one plan awaits a VIP":            {notes: notes{onlyUpdate, note("a", updates, addsVIP)}, write: st.Web(check), want: true},
		"the caller has added a server":    {notes: notes{smaller, larger}, write: st.Web(check), want: true},
		"another caller's plan continues":  {notes: notes{byReader(smaller), larger}, write: st.Web(check)},
		"the plans share a later write":    {notes: notes{larger, note("b", adds3)}, write: st.Web(check), want: true},
		"a simple plan has a later write":  {notes: notes{larger, note("b", simple, adds3)}, write: st.Web(check)},
		"one plan repeats a stored weight": {notes: notes{note("b", updates, writes(weightOf{1: 1})), larger}, write: st.Web(check), want: true},
		"the plans differ in a weight":     {notes: notes{note("b", updates, writes(weightOf{3: 2})), larger}, write: st.Web(check)},
		"one plan keeps a removed server":  {notes: notes{note("b", updates, writes(weightOf{1: 5})), replaces1}, write: st.Web(check)},
		"one plan has no writes left":      {notes: notes{note("b", simple), note("a", adds3)}, write: st.Web()},
	} {
		if got := hasRival(planned(c.notes), c.write, applier); got != c.want {
			t.Errorf("%s: there is a rival: %t, want %t", name, got, c.want)
		}
	}
}

func TestPlanWithAnotherUpdateIsNoRival(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		smaller, larger spec.Fingerprint
		want            bool
	}{
		"the same result":               {"x", "x", true},
		"different results":             {"x", "y", false},
		"the smaller plan's is unknown": {"", "y", true},
		"the larger plan's is unknown":  {"x", "", true},
	} {
		smaller, larger := note("b", updates, removes1), note("a", updates, removes1, adds3)
		smaller.Creates, larger.Creates = c.smaller, c.larger

		if got := hasRival(planned(notes{smaller, larger}), st.Delete(1), applier); got != c.want {
			t.Errorf("%s: there is a rival: %t, want %t", name, got, c.want)
		}
	}
}

func TestDestroyHasARivalOnlyIfUnidentifiedWritesFollow(t *testing.T) {
	t.Parallel()
	before := planned(notes{note("removal", removes1), note("smaller", removes1, adds3), note("larger", removes1, writes(weightOf{3: 1, 4: 1}))})

	for plan, want := range map[string]bool{"removal": false, "smaller": true, "larger": true} {
		by := applier
		by.Plan = plan
		if got := hasRival(before, st.Delete(1), by); got != want {
			t.Errorf("%s: there is a rival: %t, want %t", plan, got, want)
		}
	}
}

func TestPlanOlderThanAStageIsARivalOnlyIfItExplainsTheStage(t *testing.T) {
	t.Parallel()
	beforePlans, afterPlans := time.Unix(-60, 0), time.Unix(60, 0)

	for name, c := range map[string]struct {
		rival spec.PlanNote
		since time.Time
		want  bool
	}{
		"a newer plan":                        {note("b", updates), beforePlans, true},
		"an older plan":                       {note("b", updates), afterPlans, false},
		"an older plan with the staged write": {note("b", updates, removes1), afterPlans, true},
	} {
		before := planned(notes{c.rival, note("a", updates, removes1, adds3)}, st.Delete(1))
		before = st.With(before, Begin(st.State(), before, "web", "", c.since)...)

		if got := hasRival(before, st.Web(check), applier); got != c.want {
			t.Errorf("%s: there is a rival: %t, want %t", name, got, c.want)
		}
	}
}

func hasRival(before spec.Desired, write spec.Change, by ownership.Resource) bool {
	after := st.With(before, write)
	_, found := SmallerRival(PlanOf(before, after, "web", by), before, after, by)
	return found
}

func TestWriteForgetsOnlyTheAppliedPlansThatItUndoes(t *testing.T) {
	t.Parallel()
	before := planned(notes{
		note("applied", removes1, adds3),
		note("pending", writes(weightOf{4: 1})),
		note("recreates", removes(2), writes(weightOf{2: 1})),
	}, st.Delete(1), st.Server(3))

	for name, c := range map[string]struct {
		write spec.Change
		want  string
	}{
		"a removed server returns":       {st.Server(1), "pending recreates"},
		"an added server is deleted":     {st.Delete(3), "pending recreates"},
		"an unrelated server is added":   {st.Server(5), "applied pending recreates"},
		"a plan destroys its own server": {st.Delete(2), "applied pending recreates"},
	} {
		after := st.With(before, c.write)
		if got := remainingPlans(st.With(after, Reverted(before, after, "web")...)); got != c.want {
			t.Errorf("%s: %q remain, want %q", name, got, c.want)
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

func TestPlansDisputeAVIPIfItsRemovalHasDifferentReasons(t *testing.T) {
	t.Parallel()
	onlyDrops := note("b", dropsVIP)

	for name, c := range map[string]struct {
		notes notes
		want  bool
	}{
		"both destroy the service":     {notes{note("b", dropsVIP, destroys), note("a", dropsVIP, destroys)}, false},
		"both add the VIP again":       {notes{note("b", dropsVIP, addsVIP), note("a", dropsVIP, addsVIP)}, false},
		"one destroys the service":     {notes{onlyDrops, note("a", dropsVIP, destroys)}, true},
		"one adds the VIP again":       {notes{onlyDrops, note("a", dropsVIP, addsVIP)}, true},
		"one moves the service":        {notes{onlyDrops, note("a", dropsVIP, updates, moves)}, true},
		"one is a move that has ended": {notes{note("b", dropsVIP, updatesFrom("earlier"), moves), note("a", dropsVIP, addsVIP)}, false},
	} {
		before := planned(c.notes)
		plan := PlanOf(before, st.With(before, st.Instance("vi", 101)), "web", applier)

		if got := plan.DisputesVIP(before); got != c.want {
			t.Errorf("%s: the VIP is disputed: %t, want %t", name, got, c.want)
		}
	}
}

func TestAmbiguityBlamesThePlanIDOnlyIfThePlansShareIt(t *testing.T) {
	t.Parallel()
	const shared = spec.NamedRunPrefix + "shared"
	first, second := note("b", updates), note("a", updates, adds3)
	first.Run, second.Run = shared, shared
	before := planned(notes{first, second})

	for run, want := range map[string]string{shared: "its own plan_id", spec.NamedRunPrefix + "unseen": "set plan_id", "": "set plan_id"} {
		by := applier
		by.Run = run
		plan := PlanOf(before, st.With(before, st.Web(check)), "web", by)

		if got := plan.Ambiguity().Reason; !strings.Contains(got, want) {
			t.Errorf("run %q: %q, want %q", run, got, want)
		}
	}
}
