package provider

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/terraform-plugin-testing/helper/resource"
	"github.com/hashicorp/terraform-plugin-testing/plancheck"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

// stallOnWrites blocks writes for longer than a test waits.
func stallOnWrites(w http.ResponseWriter, r *http.Request) bool {
	if r.Method == http.MethodGet || r.URL.Query().Get("dry_run") == "true" {
		return false
	}
	select {
	case <-r.Context().Done():
	case <-time.After(6 * time.Second):
	}
	return hangUp(w, r)
}

func TestApplyEndsAtItsTimeoutWhenADirectorStalls(t *testing.T) {
	testmark.Long(t)
	t.Parallel()
	eachKind(t, func(t *testing.T, o objectCase, d1, d2 *testDirector, block string) {
		const attribute = "timeouts"
		object := strings.Replace(o.config, "{\n", "{\n  "+attribute+` = { create = "5s", update = "5s", delete = "5s" }`+"\n", 1)
		config, update := block+object, block+strings.Replace(object, o.update[0], o.update[1], 1)
		d2.setFault(stallOnWrites)
		runSteps(t,
			resource.TestStep{Config: config,
				ExpectError: errorWith("The operation took longer than 5s: check the other errors, or raise " + attribute +
					".")},
			resource.TestStep{
				PreConfig: func() {
					if o.desired(d1) != nil {
						t.Error("what was made on d1 is still there")
					}
					d2.setFault(nil)
				},
				Config:           config,
				ConfigPlanChecks: planChecks(plancheck.ExpectResourceAction(o.address, plancheck.ResourceActionCreate)),
			},
			resource.TestStep{Config: config, ConfigPlanChecks: noChanges()},
			resource.TestStep{PreConfig: func() { d2.setFault(stallOnWrites) }, Config: update,
				ExpectError: errorWith("On d2: no response from")},
			resource.TestStep{
				PreConfig: func() { d2.setFault(nil) }, Config: update,
				ConfigPlanChecks: o.afterUpdateFailedOnD2(),
			},
			resource.TestStep{PreConfig: func() { d2.setFault(stallOnWrites) }, Config: update, Destroy: true,
				ExpectError: errorWith("The operation took longer than 5s")},
			resource.TestStep{PreConfig: func() { d2.setFault(nil) }, Config: update, Destroy: true},
		)
	})
}
