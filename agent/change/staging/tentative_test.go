package staging

import (
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

func TestWriteReplacesItsTentativeNoteWithWhatItChanged(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		planned editOption
		write   changes
		want    spec.PlannedEdit
	}{
		"no change":   {moves, changes{st.Web()}, newEdit(simple)},
		"an update":   {moves, changes{st.Web(check)}, newEdit(simple, updates)},
		"a move":      {moves, changes{st.Web(`"address":"192.0.2.101"`)}, newEdit(simple, updates, moves)},
		"new servers": {addsUnknown, changes{st.Delete(1), st.Server(3)}, newEdit(simple, removes1, adds3)},
	} {
		before := planned(notes{tentative(applier.ID, note("a", c.planned))})
		after := st.With(before, c.write...)

		got := st.With(after, Settle(before, after, "web", applier)...).PlanNotes.Of(spec.KindVirtualServer, "web", isEdit)
		if len(got) != 1 || got[0].IsTentative() {
			t.Fatalf("%s: notes %+v, want one that is not tentative", name, got)
		}
		if !spec.Equal(*got[0].Edit, c.want) {
			t.Errorf("%s: %+v, want %+v", name, *got[0].Edit, c.want)
		}
	}
}

func TestSkippedUpdateIsAwaitedOnlyByAStageThatWaitsForAWrite(t *testing.T) {
	t.Parallel()
	all := notes{note("known", adds3), tentative("r", note("unknown", addsUnknown))}
	stage := func(blocked string) changes { return Begin(st.State(), st.State(), "web", blocked, time.Now()) }

	for name, c := range map[string]struct {
		given              changes
		skipped, remaining string
		awaited            bool
	}{
		"no stage":         {nil, "r", "known", false},
		"a waiting stage":  {stage(""), "r", "known", true},
		"a blocked stage":  {stage("no response"), "r", "known", false},
		"another resource": {stage(""), "other", "known unknown", false},
	} {
		d := planned(all, c.given...)
		deletes, awaited := Skip(d, map[string]bool{c.skipped: true})

		if got := remainingPlans(st.With(d, deletes...)); got != c.remaining || awaited != c.awaited {
			t.Errorf("%s: %q remain, awaited: %t, want %q and %t", name, got, awaited, c.remaining, c.awaited)
		}
	}
}
