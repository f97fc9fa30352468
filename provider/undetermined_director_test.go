package provider

import (
	"fmt"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

// The same apply creates or replaces a director's host.
func TestDirectorThatIsNotKnownAtPlanGetsEverythingInTheSameApply(t *testing.T) {
	testmark.Long(t)
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	w := terraformWorkspace(t, "", "")
	config := func(machine int, scheduler string, known ...string) string {
		entries := fmt.Sprintf("d1 = { endpoint = %q }\n", directors["d1"].url)
		if len(known) == 2 {
			entries += "d2 = { endpoint = terraform_data.machine.output }"
		}
		return fmt.Sprintf(`terraform {
  required_providers {
    lvs = { source = "lvs-director/lvs" }
  }
}
resource "terraform_data" "machine" {
  triggers_replace = %d
  input            = %q
}
provider "lvs" {
  directors = {
    %s
  }
}
resource "lvs_virtual_server" "test" {
  name              = "web"
  address           = "192.0.2.100"
  port              = 80
  forwarding_method = "dr"
  scheduler         = %q
}
resource "lvs_real_server" "test" {
  virtual_server = lvs_virtual_server.test.name
  address        = "192.0.2.21"
  port           = 80
}
data "lvs_directors" "all" {}
`, machine, directors["d2"].url, entries, scheduler)
	}
	for i, step := range []struct{ config, change string }{
		{config(1, "wlc", "d1", "d2"), "3 to add, 0 to change"},
		{config(2, "sh", "d1", "d2"), "1 to add, 2 to change, 1 to destroy"}, // the host is replaced
		{config(2, "sh"), "0 to add, 2 to change"},
		{config(3, "rr", "d1", "d2"), "1 to add, 2 to change, 1 to destroy"}, // it is new to the provider as well
	} {
		if i > 0 {
			for _, d := range directors {
				d.takeRequests("")
			}
			directors["d2"].change("real_server", "web/192.0.2.21:80", nil) // nothing of it is left there
			directors["d2"].change("virtual_server", "web", nil)
			directors["d2"].change("ownership", "virtual_server web", nil)
			directors["d2"].change("ownership", "real_server web/192.0.2.21:80", nil)
		}
		w.write(t, "main.tf", step.config)
		plan := w.must(t, "plan")
		if !strings.Contains(plan, step.change) {
			t.Fatalf("step %d: want %q in the plan:\n%s", i, step.change, plan)
		}
		if asks := strings.Contains(step.config, "machine.output"); strings.Contains(plan, "Director Is Not Known Yet") != asks ||
			len(directors["d1"].takeRequests("GET /v1/snapshot")) == 0 {
			t.Errorf("step %d: d2 is unknown: %t, and the plan says:\n%s", i, asks, plan)
		}
		w.must(t, "apply", "-auto-approve")
		for name, d := range directors {
			is := d.store.Desired()
			if want := name == "d1" || strings.Contains(step.config, "machine.output"); (is.RealServers.Count() == 1) != want {
				t.Errorf("step %d: %s has %+v", i, name, is)
			}
		}
		if output := w.must(t, "plan"); !strings.Contains(output, "No changes.") {
			t.Errorf("step %d: the plan after it says:\n%s", i, output)
		}
	}
	w.must(t, "destroy", "-auto-approve")
	wantEmpty(t, directors)
}
