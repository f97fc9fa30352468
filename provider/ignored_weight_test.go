package provider

import (
	"fmt"
	"strings"
	"testing"

	"github.com/hashicorp/terraform-plugin-testing/helper/resource"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// weightedServer is a real server with lines of its own.
func weightedServer(lines string) string {
	return followerConfig("") + fmt.Sprintf(`
resource "lvs_real_server" "test" {
  virtual_server = lvs_virtual_server.test.name
  address        = "192.0.2.21"
  port           = 80
  %s
}`, lines)
}

func TestIgnoredWeightStaysAsItIsOnEachDirector(t *testing.T) {
	forksTerraform(t)
	t.Parallel()
	const ignore = "\n  lifecycle {\n    ignore_changes = [weight]\n  }"
	for _, written := range []string{"", "weight = 100"} {
		t.Run(written, func(t *testing.T) {
			t.Parallel()
			directors := newDirectors(t, "d1", "d2")
			block := providerBlock(directors)
			weigh := func(weights ...int) func() {
				return func() {
					for i, name := range []string{"d1", "d2"} {
						d := directors[name]
						v := d.store.Desired().RealServers["web"][addressPortOf("192.0.2.21:80")]
						v.Weight = weights[i]
						d.change("real_server", "web/192.0.2.21:80", v)
					}
				}
			}
			has := func(weights ...int) func() {
				return func() {
					for i, name := range []string{"d1", "d2"} {
						if got := directors[name].store.Desired().RealServers["web"][addressPortOf("192.0.2.21:80")].Weight; got != weights[i] {
							t.Errorf("the weight on %s is %d, want %d", name, got, weights[i])
						}
					}
				}
			}
			original := 1
			if written != "" {
				original = 100
			}
			runSteps(t,
				resource.TestStep{Config: block + weightedServer(written+ignore)},
				resource.TestStep{PreConfig: weigh(original, 10), Config: block + weightedServer(written+ignore),
					ConfigPlanChecks: noChanges(), PostApplyFunc: has(original, 10)},
				resource.TestStep{PreConfig: weigh(50, 50), Config: block + weightedServer(written+ignore),
					ConfigPlanChecks: noChanges(), PostApplyFunc: has(50, 50)},
				resource.TestStep{PreConfig: weigh(50, original), Config: block + weightedServer(written+ignore),
					ConfigPlanChecks: noChanges(), PostApplyFunc: has(50, original)},
				// An unrelated change also preserves the weights.
				resource.TestStep{Config: block + weightedServer(written+"\n  upper_threshold = 9"+ignore),
					PostApplyFunc: has(50, original)},
				resource.TestStep{Config: block + weightedServer(written), PostApplyFunc: has(original, original)},
			)
		})
	}
}

// A changed weight in an imported group is the only change that a plan shows.
func TestImportedGroupShowsOnlyTheChangedServer(t *testing.T) {
	forksTerraform(t)
	t.Parallel()
	for name, test := range map[string]struct {
		weights [2]int
		written string
		want    string
	}{
		"without weights": {[2]int{1, 1}, `{ "192.0.2.21:80" = {}, "192.0.2.22:80" = { weight = 5 } }`, "+ weight = 5"},
		"with weights": {[2]int{1, 3}, `{ "192.0.2.21:80" = { weight = 1 }, "192.0.2.22:80" = { weight = 5 } }`,
			"~ weight = 3 -> 5"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			directors := newDirectors(t, "d1", "d2")
			for _, d := range directors {
				d.change("virtual_server", "web", objectCases()["virtual server"].updated)
				d.change("real_server_group", "web", spec.RealServerGroup{Servers: map[string]spec.RealServer{
					"192.0.2.21:80": realServerOf(test.weights[0]), "192.0.2.22:80": realServerOf(test.weights[1])}})
			}
			w := terraformWorkspace(t, "", providerBlock(directors))
			config := func(servers string) string {
				return `
import {
  to = lvs_real_server_group.test
  id = "web"
}
resource "lvs_real_server_group" "test" {
  virtual_server = "web"
  servers        = ` + servers + `
}`
			}
			w.write(t, "main.tf", config(strings.Replace(test.written, "5", fmt.Sprint(test.weights[1]), 1)))
			w.must(t, "apply", "-auto-approve")
			w.write(t, "main.tf", config(test.written))
			plan := w.must(t, "plan")
			if strings.Contains(plan, "192.0.2.21:80") || strings.Count(plan, "weight") != 1 ||
				!strings.Contains(strings.Join(strings.Fields(plan), " "), test.want) {
				t.Errorf("the plan shows more than %q:\n%s", test.want, plan)
			}
		})
	}
}
