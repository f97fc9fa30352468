package provider

import (
	"net/http"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const warnOfUnreachable = `on_unreachable = "warn"`

// applyAfter saves a plan, sets or clears the fault of a director, and applies the plan.
func (w workspace) applyAfter(t *testing.T, d *testDirector, fault func(http.ResponseWriter, *http.Request) bool, arguments ...string) {
	t.Helper()
	w.must(t, append([]string{"plan", "-out=saved"}, arguments...)...)
	d.setFault(fault)
	if output := w.must(t, "apply", "saved"); fault != nil && !strings.Contains(output, "Director Unreachable") {
		t.Errorf("the apply does not mention the unreachable director:\n%s", output)
	}
}

func TestDirectorFailsOrReturnsBetweenPlanAndApply(t *testing.T) {
	t.Parallel()
	eachKind(t, func(t *testing.T, o objectCase, d1, d2 *testDirector, _ string) {
		w := quickWorkspace(t, "", providerBlock(map[string]*testDirector{"d1": d1, "d2": d2}, warnOfUnreachable))
		w.write(t, "object.tf", o.config)
		w.must(t, "apply", "-auto-approve")
		w.write(t, "object.tf", replaceOnce(t, o.config, o.update[0], o.update[1]))
		w.applyAfter(t, d2, hangUp)

		// A plan that only repairs d2, which then fails again.
		d2.setFault(nil)
		w.applyAfter(t, d2, hangUp)

		w.write(t, "object.tf", o.config)
		w.applyAfter(t, d2, nil)
		w.mustPrint(t, "No changes.", "plan")
		w.applyAfter(t, d2, hangUp, "-replace="+o.address)
	})
}

func TestDirectorReturnsWithoutTheServiceOfANewServer(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	w := quickWorkspace(t, "", providerBlock(directors, warnOfUnreachable))
	w.write(t, "service.tf", layout{service: "web", form: "for_each", servers: []int{21}}.hcl())
	w.applyAfter(t, directors["d2"], hangUp)
	w.write(t, "service.tf", twoServers().hcl())
	w.applyAfter(t, directors["d2"], nil)
	w.must(t, "apply", "-auto-approve")
	wantBothServing(t, "after the next apply", directors)
}

func TestBackupThatMissedThePlanKeepsAServerThatMoves(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	d1, d2 := directors["d1"], directors["d2"]
	routeTrafficTo(objectCase{kind: spec.KindRealServer}, d1, d1, d2)
	w := terraformWorkspace(t, "", "")
	config := providerBlock(directors, warnOfUnreachable) + serviceOnNewHosts
	w.write(t, "main.tf", config)
	w.must(t, "apply", "-auto-approve")

	d2.setFault(hangUp)
	w.write(t, "main.tf", replaceOnce(t, config, `"lvs_real_server" "test"`, `"lvs_real_server" "moved"`))
	w.must(t, "plan", "-out=saved")
	d2.setFault(nil)
	output, _ := w.terraform(t, "apply", "saved") // d2 rejects the create if that precedes the destroy
	if is := d2.store.Desired().OwnershipOf(spec.KindRealServer, "web/192.0.2.21:80"); !is.Released && !is.TakenOver {
		t.Fatalf("d2 did not keep the server for the new resource: %+v\n%s", is, output)
	}
	w.must(t, "apply", "-auto-approve")
	w.must(t, "plan", "-detailed-exitcode")
}
