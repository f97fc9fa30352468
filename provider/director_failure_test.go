package provider

import (
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/hashicorp/terraform-plugin-testing/helper/resource"
	"github.com/hashicorp/terraform-plugin-testing/plancheck"
	"github.com/hashicorp/terraform-plugin-testing/statecheck"
	"github.com/hashicorp/terraform-plugin-testing/tfjsonpath"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/drift"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/placement"
)

func TestCreateThatFailsAnywhereLeavesNothing(t *testing.T) {
	t.Parallel()
	eachKind(t, func(t *testing.T, o objectCase, d1, d2 *testDirector, block string) {
		d2.setFault(hangUpOnWrites)
		runSteps(t,
			resource.TestStep{Config: block + o.config, ExpectError: errorWith("On d2: no response from")},
			resource.TestStep{
				PreConfig: func() {
					if o.desired(d1) != nil || len(d1.takeRequests("DELETE")) == 0 {
						t.Error("it is still on d1")
					}
					d2.setFault(nil)
				},
				Config:           block + o.config,
				ConfigPlanChecks: planChecks(plancheck.ExpectResourceAction(o.address, plancheck.ResourceActionCreate)),
			},
		)
	})
}

func TestUpdateThatFailsOnOneDirectorIsFinishedByTheNext(t *testing.T) {
	t.Parallel()
	eachKind(t, func(t *testing.T, o objectCase, d1, d2 *testDirector, block string) {
		update := block + strings.Replace(o.config, o.update[0], o.update[1], 1)
		runSteps(t,
			resource.TestStep{Config: block + o.config},
			resource.TestStep{PreConfig: func() { d2.setFault(hangUpOnWrites) }, Config: update,
				ExpectError: errorWith("On d2: no response from")},
			resource.TestStep{
				PreConfig: func() {
					want := o.updated
					if o.isUndone() {
						want = o.desired(d2)
					}
					if diff := cmp.Diff(drift.JSONTree(want), drift.JSONTree(o.desired(d1))); diff != "" {
						t.Errorf("d1 (-want +got):\n%s", diff)
					}
					d2.setFault(nil)
				},
				Config:           update,
				ConfigPlanChecks: o.afterUpdateFailedOnD2(),
			},
			resource.TestStep{Config: update, ConfigPlanChecks: noChanges()},
		)
	})
}

func TestUnreachableDirectorStopsAnApplyBeforeAnyWrite(t *testing.T) {
	t.Parallel()
	eachKind(t, func(t *testing.T, o objectCase, d1, d2 *testDirector, block string) {
		d2.setFault(hangUp)
		update := block + strings.Replace(o.config, o.update[0], o.update[1], 1)
		runSteps(t,
			resource.TestStep{Config: block + o.config,
				ExpectError: errorWith(`set on_unreachable = "warn" in the provider`)},
			resource.TestStep{PreConfig: func() {
				if o.desired(d1) != nil {
					t.Error("it was created on d1 all the same")
				}
				d2.setFault(nil)
			}, Config: block + o.config},
			resource.TestStep{PreConfig: func() { d2.setFault(hangUp); d1.takeRequests("") }, Config: update,
				ExpectError: errorWith("On d2: no response from")},
			resource.TestStep{PreConfig: func() {
				if puts := d1.takeRequests("PUT"); len(puts) != 0 {
					t.Errorf("d1 was written to all the same: %q", puts)
				}
				d2.setFault(nil)
			}, Config: update},
		)
	})
}

func TestUnreachableDirectorIsSkippedWithOnUnreachableWarn(t *testing.T) {
	t.Parallel()
	eachKind(t, func(t *testing.T, o objectCase, d1, d2 *testDirector, block string) {
		block = strings.Replace(block, "provider \"lvs\" {", "provider \"lvs\" {\n  on_unreachable = \"warn\"", 1)
		update := block + strings.Replace(o.config, o.update[0], o.update[1], 1)
		d2.setFault(hangUp)
		runSteps(t,
			resource.TestStep{Config: block + o.config,
				ConfigStateChecks: []statecheck.StateCheck{expectStatus(o, "d1", placement.InSync),
					expectStatus(o, "d2", placement.NotApplied)}},
			// The object still lacks the change: a read that finds the director down again must not forget that.
			resource.TestStep{Config: block + o.config, ConfigPlanChecks: noChanges(),
				ConfigStateChecks: []statecheck.StateCheck{expectStatus(o, "d2", placement.NotApplied)}},
			resource.TestStep{
				Config: update,
				ConfigPlanChecks: planChecks(plancheck.ExpectUnknownValue(o.address,
					tfjsonpath.New("director_status").AtMapKey("d2"))),
				ConfigStateChecks: []statecheck.StateCheck{expectStatus(o, "d1", placement.InSync),
					expectStatus(o, "d2", placement.NotApplied)},
			},
			resource.TestStep{
				PreConfig: func() { d2.setFault(nil) }, Config: update,
				ConfigPlanChecks: planChecks(valueBeforePlan{o.address, []string{"director_status", "d2", "state"},
					placement.Missing}),
				ConfigStateChecks: []statecheck.StateCheck{expectStatus(o, "d1", placement.InSync),
					expectStatus(o, "d2", placement.InSync)},
			},
			resource.TestStep{PreConfig: func() { d2.setFault(hangUp) }, Config: update, ConfigPlanChecks: noChanges()},
			// It is gone from the only director that responds, and may exist on the other one.
			resource.TestStep{
				PreConfig: func() { d1.change(o.kind, o.key, nil) }, Config: update,
				ConfigPlanChecks: planChecks(plancheck.ExpectResourceAction(o.address, plancheck.ResourceActionUpdate)),
			},
		)
	})
}

func TestRefusalOfADirectorIsAnErrorAtPlan(t *testing.T) {
	t.Parallel()
	eachKind(t, func(t *testing.T, o objectCase, _, d2 *testDirector, block string) {
		if o.kind == spec.KindRealServer || o.kind == spec.KindRealServerGroup {
			t.Log("a machine has nothing to say about a real server by itself: its service is judged")
			return
		}
		d2.setRejection(spec.FieldError{Pointer: "/" + o.attribute, Detail: "this machine cannot do that"})
		runSteps(t,
			resource.TestStep{Config: block + o.config, PlanOnly: true,
				ExpectError: regexp.MustCompile(`On d2:.*this machine cannot do that`)})
	})
}

func TestWrongTokenIsAnErrorAtPlan(t *testing.T) {
	t.Parallel()
	eachKind(t, func(t *testing.T, o objectCase, _, d2 *testDirector, block string) {
		d2.setFault(func(w http.ResponseWriter, _ *http.Request) bool {
			w.Header().Set("Content-Type", "application/problem+json")
			w.WriteHeader(http.StatusUnauthorized)
			return true
		})
		wantRejection(t, block+o.config, "On d2: it rejected the token: set token (or LVS_TOKEN)")
	})
}

func TestDirectorThatAnswersGarbageChangesNothing(t *testing.T) {
	t.Parallel()
	eachKind(t, func(t *testing.T, o objectCase, _, d2 *testDirector, block string) {
		garbage := func(w http.ResponseWriter, _ *http.Request) bool {
			_, _ = w.Write([]byte(`<html>It works!</html>`)) // the client may be gone
			return true
		}
		runSteps(t,
			resource.TestStep{Config: block + o.config},
			resource.TestStep{PreConfig: func() { d2.setFault(garbage) }, Config: block + o.config,
				ExpectError: errorWith("On d2: the response is not from lvs-agent")},
			resource.TestStep{PreConfig: func() { d2.setFault(nil) }, Config: block + o.config,
				ConfigPlanChecks: noChanges()},
		)
	})
}

func TestStateShowsWhichDirectorsAFailedUpdateReached(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	w := terraformWorkspace(t, "testdata/gateway", providerBlock(directors))
	w.must(t, "apply", "-auto-approve")
	file := filepath.Join(w.dir, "resource.tf")
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	w.write(t, "resource.tf", replaceOnce(t, string(text), "rise     = 2", "rise     = 5"))
	directors["d2"].setFault(hangUpOnWrites)
	if output, exitCode := w.terraform(t, "apply", "-auto-approve"); exitCode != 1 {
		t.Fatalf("apply ended with %d:\n%s", exitCode, output)
	}
	output, exitCode := w.terraform(t, "plan", "-refresh=false", "-detailed-exitcode")
	if want := `- drift = "rise=2, want 5" -> null`; exitCode != 2 || !strings.Contains(output, want) {
		t.Errorf("the plan from the state alone ended with %d and does not say %s:\n%s", exitCode, want, output)
	}
}
