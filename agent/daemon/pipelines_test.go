package daemon

import (
	"cmp"
	"maps"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// job is one Terraform command of a pipeline. All jobs have the same credential and directory.
type job struct {
	*servingAgent
	// run and id are the provider's run ID and plan ID.
	run, id string
}

func (j job) plan(edit spec.PlannedEdit) {
	j.t.Helper()
	note := j.planNote(spec.PlanIntent{Plan: j.id, Run: j.run, Workspace: "here"}, edit)

	if response := j.request(http.MethodPost, note, unverified); response.Code != http.StatusOK {
		j.t.Fatal(response.Body)
	}
}

// apply sends writes, and returns "ambiguous", "rejected" or "" for what the operator sees.
func (j job) apply(writes ...write) (outcome string) { return j.applyWith(nil, writes...) }

// applyWith adds a header to the deletes.
func (j job) applyWith(ofDeletes http.Header, writes ...write) (outcome string) {
	for _, w := range writes {
		method := http.MethodPut
		if w.body == "" {
			method = http.MethodDelete
		}
		r := httptest.NewRequestWithContext(j.t.Context(), method, "/v1/"+w.path, strings.NewReader(w.body))
		r.Header = http.Header{"Verify-Change": {"true"}, "Terraform-Workspace": {"here"}, "Terraform-Run": {j.run}, "Terraform-Replan": {j.id}}
		if method == http.MethodDelete {
			maps.Copy(r.Header, ofDeletes)
		}

		time.Sleep(requestLatency)
		response := httptest.NewRecorder()
		j.routes().ServeHTTP(response, r)

		if response.Code < http.StatusMultipleChoices {
			continue
		}
		if text := response.Body.String(); strings.Contains(text, "cannot tell") && strings.Contains(text, "set plan_id") {
			return "ambiguous"
		}
		return "rejected"
	}

	return ""
}

func TestApplyFollowsItsPlanOrStoresNothing(t *testing.T) {
	t.Parallel()

	for name, c := range map[string]struct {
		saved, larger spec.PlannedEdit
		writes        []write
		// withID is the outcome with plan_id, which leaves nothing staged. Without it, the first write must fail.
		withID string
	}{
		"a mistyped check": {
			saved:  updatesService,
			larger: withServiceUpdate(replacesBoth),
			writes: []write{putService(checkPath("/typo"))},
			withID: "rejected",
		},
		"a new port": {
			saved:  withServiceUpdate(replacesBothWith(oldAOnPort81)),
			larger: withServiceUpdate(replacesBothWith(oldAOnPort81, oldBOnPort81)),
			writes: []write{putService(onPort81), deleteServer(oldA), deleteServer(oldB), putServer(oldAOnPort81)},
			withID: "",
		},
		"a lost VIP": {
			saved:  dropsVIP,
			larger: movesWeb,
			writes: []write{putInstance(withOtherVIP)},
			withID: "rejected",
		},
		"weight 0": {
			saved:  spec.PlannedEdit{Weights: weights{oldA: 0}},
			larger: spec.PlannedEdit{Compound: true, Weights: weights{oldA: 0, oldB: 0, newA: 1}},
			writes: []write{putServer(oldA, weight(0))},
			withID: "",
		},
		"a destroy": {
			saved:  spec.PlannedEdit{Removes: servers{oldA}},
			larger: replacesBoth,
			writes: []write{deleteServer(oldA)},
			withID: "",
		},
		"a moved VIP": {
			saved:  spec.PlannedEdit{RemovesVIP: true, Compound: true},
			larger: spec.PlannedEdit{RemovesVIP: true, Compound: true, AddsVIP: true},
			writes: []write{putInstance(withOtherVIP)},
			withID: "rejected",
		},
	} {
		for _, planID := range []string{"", spec.NamedRunPrefix + "saved"} {
			t.Run(name+" "+planID, func(t *testing.T) {
				t.Parallel()
				synctest.Test(t, func(t *testing.T) {
					a := newServingAgent(t)
					job{a, cmp.Or(planID, "first"), "saved"}.plan(c.saved)
					job{a, "second", "larger"}.plan(c.larger)

					want := c.withID
					if planID == "" {
						want = "ambiguous"
					}
					before := spec.ETag(a.sys.Store.Desired().Of("web"))
					got := job{a, cmp.Or(planID, "third"), "apply"}.apply(c.writes...)

					if got != want || a.staged() {
						t.Errorf("the outcome is %q, want %q; staged: %t", got, want, a.staged())
					}
					if got == "ambiguous" && spec.ETag(a.sys.Store.Desired().Of("web")) != before {
						t.Error("a part of the edit is stored")
					}
					a.wantNoOutage()
				})
			})
		}
	}
}

func TestAnotherPlanRejectsNoApplyThatCanBeToldFromIt(t *testing.T) {
	t.Parallel()
	replacement := []write{deleteServer(oldA), deleteServer(oldB), putServer(newA), putServer(newB)}

	for name, c := range map[string]struct {
		earlier, later spec.PlannedEdit
		writes         []write
	}{
		"a corrected address":      {replacesBothWith(newA, oldAOnPort81), replacesBoth, replacement},
		"the smaller plan is last": {replacesBoth, replacesBothWith(newA), replacement[:3]},
		"an unrelated edit":        {updatesService, replacesBoth, replacement},
		"a spare server leaves": {
			spec.PlannedEdit{Weights: weights{oldA: 0}},
			withServiceUpdate(spec.PlannedEdit{Compound: true, Weights: weights{oldA: 0}}),
			[]write{putServer(oldA, weight(0))},
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				a := newServingAgent(t)
				job{a, "first", "earlier"}.plan(c.earlier)
				job{a, "second", "later"}.plan(c.later)

				if got := (job{a, "third", "apply"}).apply(c.writes...); got != "" || a.staged() {
					t.Errorf("the outcome is %q; staged: %t", got, a.staged())
				}
			})
		})
	}
}

func TestDestroyFailsOnlyIfTheWritesAfterItWouldBeAmbiguous(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		earlier spec.PlannedEdit
		want    string
	}{
		"the other plan only destroys":    {spec.PlannedEdit{Removes: servers{oldA}}, ""},
		"it has half of the replacements": {replacesBothWith(newA), "ambiguous"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				a := newServingAgent(t)
				job{a, "first", "earlier"}.plan(c.earlier)
				job{a, "second", "saved"}.plan(replacesBoth)

				identified := http.Header{"Terraform-Plan": {"saved"}, "Terraform-Owner": {"owner"}}
				got := job{a, "third", "apply"}.applyWith(identified, deleteServer(oldA), deleteServer(oldB), putServer(newA), putServer(newB))
				if got != c.want || a.staged() {
					t.Errorf("the outcome is %q, want %q; staged: %t", got, c.want, a.staged())
				}
			})
		})
	}
}

func TestAppliedPlanIsNoRivalAfterItsRevert(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a := newServingAgent(t)
		for i, step := range []struct {
			edit   spec.PlannedEdit
			writes []write
		}{
			{replacesBothWith(newA), []write{deleteServer(oldA), deleteServer(oldB), putServer(newA)}},
			{
				spec.PlannedEdit{Compound: true, Removes: servers{newA}, Weights: weights{oldA: 1, oldB: 1}},
				[]write{deleteServer(newA), putServer(oldA), putServer(oldB)},
			},
			{replacesBoth, []write{deleteServer(oldA), deleteServer(oldB), putServer(newA), putServer(newB)}},
		} {
			id := strconv.Itoa(i)
			job{a, "plan" + id, "saved" + id}.plan(step.edit)

			if got := (job{a, "apply" + id, "again" + id}).apply(step.writes...); got != "" || a.staged() {
				t.Fatalf("the outcome of plan %d is %q; staged: %t", i, got, a.staged())
			}
		}
	})
}

func TestWriteThatOnlyTheLargerPlanHasFailsWithTheOthers(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a := newServingAgent(t)
		job{a, "first", "smaller"}.plan(replacesBothWith(newA))
		job{a, "second", "larger"}.plan(replacesBoth)

		if got := (job{a, "third", "apply"}).apply(putServer(newB)); got != "ambiguous" {
			t.Errorf("the outcome is %q", got)
		}
	})
}

func TestUnrelatedSettingIsAcceptedWhileForwardingIsLeftOn(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a := newServingAgent(t, forwardingOn, putService(usingNAT))
		a.accepts(write{path: "ipvs-settings"}, putSysctls(spec.IPVSSysctls{ExpireNodestConn: new(true)}))

		if a.send(forwardingOff) == "" {
			t.Error("turning forwarding off was accepted")
		}
	})
}

func TestEditThatWasPlannedTwiceIsNoGuess(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a := newServingAgent(t)
		job{a, "first", "review"}.plan(replacesBoth)
		job{a, "second", "merge"}.plan(replacesBoth)

		got := job{a, "third", "apply"}.apply(deleteServer(oldA), deleteServer(oldB), putServer(newA), putServer(newB))
		if got != "" || a.staged() {
			t.Errorf("the outcome is %q; staged: %t", got, a.staged())
		}
	})
}

func TestRepeatedRunIDDoesNotHideThePlan(t *testing.T) {
	t.Parallel()
	for name, earlier := range map[string]write{
		"an apply that succeeded":           putService(scheduler("lc")),
		"an apply that failed":              putService(checkPath("/typo")),
		"one that failed after its dry run": putService().dryRun(),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				a := newServingAgent(t)
				previous := job{a, "container", "previous"}
				previous.plan(updatesService)
				previous.apply(earlier)

				job{a, "planner", "saved"}.plan(replacesBoth)
				job{a, "container", "apply"}.apply(deleteServer(oldA), deleteServer(oldB))

				a.wantNoOutage()
			})
		})
	}
}
