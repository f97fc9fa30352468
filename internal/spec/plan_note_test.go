package spec

import (
	"strconv"
	"testing"
	"time"
)

func TestFullScopeRejectsNotesAndEvictsOnlyExpiredOnes(t *testing.T) {
	t.Parallel()
	start := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	notes := map[string]PlanNote{}
	for i := range MaxPlanNotes {
		notes[strconv.Itoa(i)] = PlanNote{At: start.Add(time.Duration(i) * time.Second), ReadOnly: true}
	}
	d := Desired{PlanNotes: PlanNotes{OwnershipKey(KindVirtualServer, "web"): notes}}
	for name, test := range map[string]struct {
		note    PlanNote
		changes int
	}{
		"a reader":                   {PlanNote{At: start.Add(PlanNoteLasts - 1), ReadOnly: true}, 0},
		"another reader":             {PlanNote{At: start, ReadOnly: true, Caller: "other"}, 1},
		"a writer":                   {PlanNote{At: start.Add(2 * PlanNoteLasts)}, 1},
		"a reader after one expired": {PlanNote{At: start.Add(PlanNoteLasts), ReadOnly: true}, 2},
	} {
		if changes, ok := d.AddPlanNote(KindVirtualServer, "web", test.note); len(changes) != test.changes || ok != (test.changes > 0) {
			t.Errorf("%s: %d changes, accepted %t; want %d changes", name, len(changes), ok, test.changes)
		}
	}
}

func TestNoteKeepsItsCallerThroughStorageAndARename(t *testing.T) {
	t.Parallel()
	const caller = "uid 0 #a/b"
	change := PlanNote{Caller: caller}.Put(OwnershipKey(KindVirtualServer, "web"))
	change.Value = PlanNote{} // as it is decoded
	d, err := Desired{}.With(change)
	if err == nil {
		d, err = d.With(d.renamePlanNotes(KindVirtualServer, "web", "www")...)
	}
	if got := d.PlanNotes.List(PlanNoteFilter{}).Items; err != nil || len(got) != 1 || got[0].Caller != caller || got[0].Name != "www" {
		t.Errorf("got %+v, %v", got, err)
	}
}

func TestPlansOfOneObjectAreLimitedPerCredential(t *testing.T) {
	t.Parallel()
	note := func(caller string, plan int) PlanNote {
		return PlanNote{Caller: caller, PlanIntent: PlanIntent{Plan: strconv.Itoa(plan)}}
	}
	notes := map[string]PlanNote{}
	for i := range MaxPlansPerObject {
		notes[note("ci", i).id()] = note("ci", i)
	}
	d := Desired{PlanNotes: PlanNotes{OwnershipKey(KindVirtualServer, "web"): notes}}
	for request, want := range map[[2]string]bool{{"ci", "web"}: false, {"ci", "mail"}: true, {"team", "web"}: true} {
		if _, ok := d.AddPlanNote(KindVirtualServer, request[1], note(request[0], -1)); ok != want {
			t.Errorf("%v: accepted %t", request, ok)
		}
	}
}
