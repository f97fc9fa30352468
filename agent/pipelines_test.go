package agent

import (
	"cmp"
	"fmt"
	"net/http"
	"net/http/httptest"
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

func (j job) plan(edit string) {
	j.t.Helper()
	service := j.sys.Store.Desired().VirtualServers["web"]
	edit = strings.NewReplacer("TAG", service.EditTag(), "@", "192.0.2.").Replace(edit)
	body := fmt.Sprintf(`{"kind":"virtual_server","key":"web","plan":%q,"run":%q,"workspace":"here","edit":{%s}}`, j.id, j.run, edit)

	if response := j.request(http.MethodPost, write{"plan-notes", body}, false); response.Code != http.StatusOK {
		j.t.Fatal(response.Body)
	}
}

// apply sends writes, and returns "rejected", "warned" or "" for what the operator sees.
func (j job) apply(writes ...write) (outcome string) {
	for _, w := range writes {
		method := http.MethodPut
		if w.body == "" {
			method = http.MethodDelete
		}
		r := httptest.NewRequestWithContext(j.t.Context(), method, "/v1/"+w.path, strings.NewReader(w.body))
		r.Header = http.Header{"Verify-Change": {"true"}, "Terraform-Workspace": {"here"}, "Terraform-Run": {j.run}, "Terraform-Replan": {j.id}}

		time.Sleep(requestLatency)
		response := httptest.NewRecorder()
		j.routes().ServeHTTP(response, r)

		text := response.Body.String()
		explained := strings.Contains(text, "still serves") && strings.Contains(text, "plan_id")
		switch {
		case response.Code >= http.StatusMultipleChoices:
			return "rejected"
		case explained, response.Header().Get("Terraform-Kept") == string(spec.KeptStaged):
			outcome = "warned"
		}
	}

	return outcome
}

func TestApplyFollowsItsPlanOrReportsAGuess(t *testing.T) {
	t.Parallel()
	const (
		updates = `"updates":"TAG"`
		newPort = updates + `,"compound":true,"removes":["@21:80","@22:80"],"weights":{"@21:81":1`
	)

	for name, c := range map[string]struct {
		saved, larger string
		writes        []write
		// withID is the outcome with plan_id, which leaves nothing staged. Without it, the apply must warn.
		withID string
	}{
		"a mistyped check": {updates, updates + "," + replacesBoth, []write{putWeb(100, 80, "/typo", "")}, "rejected"},
		"a new port": {newPort + "}", newPort + `,"@22:81":1}`,
			[]write{putWeb(100, 81, "/v1", ""), deleteServer("21:80"), deleteServer("22:80"), putServer("21:81", 1)}, ""},
		"a lost VIP":  {dropsVIP, movesWeb, []write{putInstance(101, "eth0", "")}, "rejected"},
		"weight 0":    {`"weights":{"@21:80":0}`, `"compound":true,"weights":{"@21:80":0,"@22:80":0,"@31:80":1}`, []write{putServer("21:80", 0)}, ""},
		"a destroy":   {`"removes":["@21:80"]`, replacesBoth, []write{deleteServer("21:80")}, ""},
		"a moved VIP": {dropsVIP + `,"compound":true`, dropsVIP + `,"compound":true,"adds_vip":true`, []write{putInstance(101, "eth0", "")}, "rejected"},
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
						want = "warned"
					}
					got := job{a, cmp.Or(planID, "third"), "apply"}.apply(c.writes...)

					if got != want || a.staged() != (planID == "") {
						t.Errorf("the outcome is %q, want %q; staged: %t", got, want, a.staged())
					}
					a.wantNoOutage()
				})
			})
		}
	}
}

func TestEditThatWasPlannedTwiceIsNoGuess(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a := newServingAgent(t)
		job{a, "first", "review"}.plan(replacesBoth)
		job{a, "second", "merge"}.plan(replacesBoth)

		got := job{a, "third", "apply"}.apply(deleteServer("21:80"), deleteServer("22:80"), putServer("31:80", 1), putServer("32:80", 1))
		if got != "" || a.staged() {
			t.Errorf("the outcome is %q; staged: %t", got, a.staged())
		}
	})
}

func TestRepeatedRunIDDoesNotHideThePlan(t *testing.T) {
	t.Parallel()
	for name, earlier := range map[string]write{
		"an apply that succeeded":           putWeb(100, 80, "/v1", `,"scheduler":"lc"`),
		"an apply that failed":              putWeb(100, 80, "/typo", ""),
		"one that failed after its dry run": {"virtual-servers/web?dry_run=true", putWeb(100, 80, "/v1", "").body},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				a := newServingAgent(t)
				previous := job{a, "container", "previous"}
				previous.plan(`"updates":"TAG"`)
				previous.apply(earlier)

				job{a, "planner", "saved"}.plan(replacesBoth)
				job{a, "container", "apply"}.apply(deleteServer("21:80"), deleteServer("22:80"))

				a.wantNoOutage()
			})
		})
	}
}
