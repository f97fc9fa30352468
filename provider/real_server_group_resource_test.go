package provider

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/terraform-plugin-testing/helper/resource"
	"github.com/hashicorp/terraform-plugin-testing/plancheck"
	"github.com/hashicorp/terraform-plugin-testing/terraform"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

const groupService = `
resource "lvs_virtual_server" "test" {
  name              = "web"
  address           = "192.0.2.100"
  port              = 80
  forwarding_method = "dr"
}`

func groupOf(servers string) string {
	return groupService + `
resource "lvs_real_server_group" "test" {
  virtual_server = lvs_virtual_server.test.name
  servers = {` + servers + `}
}`
}

func TestGroupIsSetChangedAndImported(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	block := providerBlock(directors)
	var steps []resource.TestStep
	for _, servers := range []string{
		`"192.0.2.21:80" = { upper_threshold = 9 }`,
		`"192.0.2.21:80" = { weight = 5 }, "192.0.2.22:80" = { health_check = { http = { expected_status = ["200"] } }, drain_timeout = "60s" }`,
		`"192.0.2.22:80" = { on_failure = "remove" }`,
		``,
	} {
		config := block + groupOf(servers)
		steps = append(steps, resource.TestStep{Config: config})
		if servers != "" {
			steps = append(steps, resource.TestStep{
				ResourceName: "lvs_real_server_group.test", ImportState: true, ImportStateId: "web",
				ImportStateVerify:                    true,
				ImportStateVerifyIdentifierAttribute: "virtual_server",
				ImportStateVerifyIgnore:              []string{"servers.192.0.2.22:80"}, // defaults are written out
			})
		}
	}
	runSteps(t, steps...)
	if d := directors["d2"].store.Desired(); len(d.Groups)+d.RealServers.Count() != 0 {
		t.Errorf("left: %+v", d)
	}
}

func TestDriftInAGroupNamesTheServer(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	config := providerBlock(directors) + groupOf(`"192.0.2.21:80" = {}, "192.0.2.22:80" = {}`)
	const group = "lvs_real_server_group.test"
	runSteps(t,
		resource.TestStep{Config: config},
		resource.TestStep{
			PreConfig: func() {
				directors["d1"].change(spec.KindRealServer, "web/192.0.2.22:80", spec.RealServer{Weight: 9})
				directors["d2"].setDrift(spec.Drift{Kind: spec.KindRealServer, Name: "web", Server: "192.0.2.21:80",
					Field: "weight", Actual: "7", Want: "1"})
			},
			Config: config,
			ConfigPlanChecks: planChecks(
				plancheck.ExpectResourceAction(group, plancheck.ResourceActionUpdate),
				valueBeforePlan{group, []string{"director_status", "d1", "drift"},
					"servers.192.0.2.22:80.weight=9, want 1"},
				valueBeforePlan{group, []string{"director_status", "d2", "drift"}, "192.0.2.21:80 weight=7, want 1"},
			),
		},
		resource.TestStep{Config: config, ConfigPlanChecks: noChanges()},
	)
}

func TestGroupAlongsideSingleServersIsAnError(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	block := providerBlock(directors)
	const single = `
resource "lvs_real_server" "single" {
  virtual_server = lvs_virtual_server.test.name
  address        = "192.0.2.29"
  port           = 80
}`
	group := block + groupOf(`"192.0.2.21:80" = {}`)
	runSteps(t,
		resource.TestStep{Config: group + single, ExpectError: errorWith("has both lvs_real_server and lvs_real_server_group")},
		resource.TestStep{Config: group},
		resource.TestStep{
			// With the name as a literal, Terraform knows no order between the resources.
			Config:      group + strings.Replace(single, "lvs_virtual_server.test.name", `"web"`, 1),
			ExpectError: errorWith("has both lvs_real_server and lvs_real_server_group"),
		},
		resource.TestStep{Config: block + groupService + single}, // one resource type instead of the other
	)
}

func TestGroupTakesOverServersThatWereMadeOneByOne(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	block := providerBlock(directors)
	for _, d := range directors {
		service := spec.DefaultVirtualServer()
		service.Address, service.Port, service.ForwardingMethod = addressOf("192.0.2.100"), 80, spec.DirectRouting
		d.change(spec.KindVirtualServer, "web", service)
		d.change(spec.KindRealServer, "web/192.0.2.21:80", spec.RealServer{Weight: 1})
	}
	group := strings.Replace(groupOf(`"192.0.2.21:80" = {}`)[len(groupService):], "lvs_virtual_server.test.name",
		`"web"`, 1)
	runSteps(t,
		resource.TestStep{Config: block + group,
			ExpectError: errorWith("already exists, and this resource did not create it")},
		resource.TestStep{Config: block + group,
			ExpectError: errorWith("removed { from = lvs_real_server.NAME lifecycle { destroy = false } }")},
		resource.TestStep{
			Config: block + group + "\nimport {\n  to = lvs_real_server_group.test\n  id = \"web\"\n}",
		},
		resource.TestStep{Config: block + group, ConfigPlanChecks: noChanges()},
	)
	if n := directors["d1"].store.Desired().RealServers.Count(); n != 0 {
		t.Errorf("%d servers are left after the destroy", n)
	}
}

// An equivalent form of a value causes no diff, even after an import.
func TestEquivalentFormsOfGroupServersAreNoChange(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	block := providerBlock(directors) + `
variable "typed" {
  type    = map(object({ weight = number, health_check = optional(object({ http = object({ expected_status = list(string) }) })), on_failure = optional(string) }))
  default = { "192.0.2.21:80" = { weight = 1 }, "192.0.2.22:80" = { weight = 5, health_check = { http = { expected_status = [200] } } } }
}
locals {
  rows = csvdecode("address,weight\n192.0.2.21,1\n192.0.2.22,5")
  http = { "192.0.2.22" = { interval = "2000ms", http = { expected_status = ["200-200"] } } }
}`
	group := func(servers string) string {
		return block + groupService + "\nresource \"lvs_real_server_group\" \"test\" {\n  virtual_server = " +
			"lvs_virtual_server.test.name\n  servers = " + servers + "\n}"
	}
	first := group(
		`{ "192.0.2.21:80" = {}, "192.0.2.22:80" = { weight = 5, on_failure = null, health_check = { http = { expected_status = [200] } } } }`)
	steps := []resource.TestStep{{Config: first}}
	for _, servers := range []string{
		`var.typed`,
		`{ for r in local.rows : "${r.address}:80" => { weight = r.weight, health_check = try(local.http[r.address], null) } }`,
	} {
		steps = append(steps, resource.TestStep{Config: group(servers), ConfigPlanChecks: noChanges()})
	}
	other := group(`tomap({ "192.0.2.21:80" = { weight = "2" }, "192.0.2.22:80" = { weight = 5 } })`)
	steps = append(steps,
		resource.TestStep{Config: other},
		resource.TestStep{
			Config: "removed {\n  from = lvs_real_server_group.test\n  lifecycle {\n    destroy = " +
				"false\n  }\n}\n" + block + groupService,
			ExpectNonEmptyPlan: false,
		},
		resource.TestStep{
			Config: group(
				`{ "192.0.2.21:80" = { weight = 2, upper_threshold = 0 }, "192.0.2.22:80" = { weight = 5 } }`) +
				"\nimport {\n  to = lvs_real_server_group.test\n  id = \"web\"\n}",
			ConfigPlanChecks: planChecks(plancheck.ExpectResourceAction("lvs_real_server_group.test",
				plancheck.ResourceActionNoop)),
		},
	)
	runSteps(t, steps...)
}

func TestServersOfAGroupMayBeUnknown(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	config := providerBlock(directors) + `
resource "terraform_data" "weight" {
  input = 7
}
` + groupOf(`"192.0.2.21:80" = { weight = terraform_data.weight.output, health_check = { http = { path = "/${terraform_data.weight.output}" } } }`)
	applied := func() {
		for name, d := range directors {
			if got := d.store.Desired().RealServers["web"][addressPortOf("192.0.2.21:80")]; got.Weight != 7 ||
				got.HealthCheck.HTTP.Path != "/7" {
				t.Errorf("%s has %+v", name, got)
			}
		}
	}
	runSteps(t,
		resource.TestStep{Config: config},
		resource.TestStep{PreConfig: applied, Config: config, ConfigPlanChecks: noChanges()},
		resource.TestStep{
			Config:      strings.Replace(config, "= 7", `= "heavy"`, 1),
			ExpectError: errorWith(`servers["192.0.2.21:80"].weight: a string is not allowed here: use a whole number`),
		},
	)
}

// Single servers become a group in one apply, and nothing drains.
func TestServersBecomeAGroupInOneApply(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	block := providerBlock(directors)
	const single = `
resource "lvs_real_server" "single" {
  virtual_server = lvs_virtual_server.test.name
  address        = "192.0.2.21"
  port           = 80
}`
	const move = `
removed {
  from = lvs_real_server.single
  lifecycle {
    destroy = false
  }
}
import {
  to = lvs_real_server_group.test
  id = "web"
}`
	group := block + groupOf(`"192.0.2.21:80" = {}`)
	log := directors["d1"].log
	runSteps(t,
		resource.TestStep{Config: block + groupService + single},
		resource.TestStep{PreConfig: func() { log.takeWrites() }, Config: group + move,
			Check: func(*terraform.State) error {
				for _, request := range log.takeWrites() {
					if !strings.HasSuffix(request, " PUT /v1/virtual-servers/web/real-servers") {
						return fmt.Errorf("there was a request %s", request)
					}
				}
				return nil
			}},
		resource.TestStep{Config: group, ConfigPlanChecks: noChanges()},
	)
}

// A group becomes single servers in one apply. The first of them dissolves the group.
func TestGroupBecomesServersOneByOneInOneApply(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	block := providerBlock(directors)
	var singles, imports strings.Builder
	for name, address := range map[string]string{"a": "192.0.2.21", "b": "192.0.2.22"} {
		fmt.Fprintf(&singles, "\nresource \"lvs_real_server\" %q {\n  virtual_server = "+
			"lvs_virtual_server.test.name\n  address = %q\n  port = 80\n}", name, address)
		fmt.Fprintf(&imports, "\nimport {\n  to = lvs_real_server.%s\n  id = \"web/%s:80\"\n}", name, address)
	}
	const forget = `
removed {
  from = lvs_real_server_group.test
  lifecycle {
    destroy = false
  }
}`
	log := directors["d1"].log
	config := block + groupService + singles.String()
	const first = "lvs_real_server.a"
	runSteps(t,
		resource.TestStep{Config: block + groupOf(`"192.0.2.21:80" = {}, "192.0.2.22:80" = {}`)},
		// A single server does not dissolve a group by accident. The error explains how to do it.
		resource.TestStep{
			Config: config + forget,
			ExpectError: errorWith("In the same apply, remove this configuration's lvs_real_server_group resources " +
				"from the state"),
		},
		resource.TestStep{
			PreConfig: func() {
				for name, d := range directors {
					if _, owned := d.store.Desired().Group("web"); !owned {
						t.Errorf("the group is no more on %s", name)
					}
				}
				log.takeWrites()
			},
			Config: config + forget + imports.String(),
			ConfigPlanChecks: planChecks(
				plancheck.ExpectResourceAction(first, plancheck.ResourceActionUpdate),
				valueBeforePlan{first, []string{"director_status", "d1", "drift"}, "owner=the group of all servers, " +
					"want itself"},
			),
			Check: func(*terraform.State) error {
				for _, request := range log.takeWrites() {
					if !strings.HasSuffix(request, ":80?ungroup=true") {
						return fmt.Errorf("there was a request %s", request)
					}
				}
				for name, d := range directors {
					if desired := d.store.Desired(); len(desired.Groups) != 0 || desired.RealServers.Count() != 2 ||
						desired.Drains.Count() != 0 {
						return fmt.Errorf("on %s: %+v", name, desired)
					}
				}
				return nil
			},
		},
		resource.TestStep{Config: config, ConfigPlanChecks: noChanges()},
	)
}

func TestInvalidServerOfAGroupIsAnErrorAtItsAttribute(t *testing.T) {
	t.Parallel()
	for servers, want := range map[string]string{
		`"192.0.2.21:80" = { weigth = 1 }`:       `servers["192.0.2.21:80"]: there is no attribute "weigth": use backup, description,`,
		`"192.0.2.21:80" = { weight = "heavy" }`: `servers["192.0.2.21:80"].weight: a string is not allowed here: use a whole number`,
		`"192.0.2.21:80" = 1`:                    `servers["192.0.2.21:80"]: this number is not allowed here: use an object`,
		`"192.0.2.21/80" = {}`:                   `servers["192.0.2.21/80"]`,
		`"192.0.2.21:80" = { health_check = { http = { expected_status = ["abc"] } } }`: `servers["192.0.2.21:80"].health_check.http.expected_status[0]`,
		`"192.0.2.21:80" = { weight = 70000 }`:                                          `servers["192.0.2.21:80"].weight: 70000 is out of range`,
		`"192.0.2.21" = {}`:                                                             `"192.0.2.21" is not address:port`,
		`"192.0.2.21:81" = {}`:                                                          `forwarding_method "dr" keeps the port: use the service's port 80`,
		`"[2001:DB8::1]:80" = {}`:                                                       `is not in canonical form: write [2001:db8::1]:80`,
	} {
		t.Run(servers, func(t *testing.T) {
			t.Parallel()
			wantRejection(t, providerBlock(newDirectors(t, "d1", "d2"))+groupOf(servers), want)
		})
	}
}

// An unknown element keeps its index.
func TestInvalidListElementInAGroupIsAnErrorAtItsIndex(t *testing.T) {
	forksTerraform(t)
	t.Parallel()
	config := func(late, servers string) string {
		return providerBlock(newDirectors(t, "d1", "d2")) +
			fmt.Sprintf("\nresource \"terraform_data\" \"late\" {\n  input = %q\n}\n", late) + groupOf(servers)
	}
	check := func(http string) string { return `"192.0.2.21:80" = { health_check = { http = { ` + http + ` } } }` }
	for servers, want := range map[string]string{
		check(
			`expected_status = [terraform_data.late.output, "700"]`): `servers["192.0.2.21:80"].health_check.http.expected_status[1]: 700 is not a range of status codes`,
		check(
			`expected_status = ["204", null]`): `servers["192.0.2.21:80"].health_check.http.expected_status[1]: null is not allowed`,
		check(
			`additional_requests = [terraform_data.late.output, { path = terraform_data.late.output }, { path = "a" }]`): `servers["192.0.2.21:80"].health_check.http.additional_requests[2].path`,
	} {
		t.Run(servers, func(t *testing.T) {
			t.Parallel()
			wantRejectionIn(t, terraformWorkspace, config("/late", servers), want)
		})
	}
	for servers, late := range map[string]string{
		check(
			`expected_status = [terraform_data.late.output, "200"]`): "204",
		`"192.0.2.21:80" = { health_check = { dns = { name = "a.example", expected_answers = ["192.0.2.1", terraform_data.late.output] } } }`: "192.0.2.2",
	} {
		t.Run(servers, func(t *testing.T) {
			t.Parallel()
			all := config(late, servers)
			runSteps(t, resource.TestStep{Config: all})
		})
	}
}

func TestServersOfAGroupAreAMap(t *testing.T) {
	t.Parallel()
	config := providerBlock(newDirectors(t, "d1", "d2")) + groupService + "\nresource \"lvs_real_server_group\" " +
		"\"test\" {\n  virtual_server = lvs_virtual_server.test.name\n  servers = [\"192.0.2.21:80\"]\n}"
	wantRejection(t, config, "this is not a map")
}

// A change of a group is one request to each director, however large it is. `make bench-provider` measures how long it
// takes.
func TestLargeGroupIsOneRequest(t *testing.T) {
	testmark.Long(t)
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	var servers strings.Builder
	for i := range 300 {
		fmt.Fprintf(&servers, "\"10.0.%d.%d:80\" = { weight = 1 }\n", i/250, i%250+1)
	}
	config := providerBlock(directors) + groupOf("\n"+servers.String())
	changed := strings.Replace(config, "weight = 1", "weight = 2", 1)
	runSteps(t,
		resource.TestStep{Config: config},
		resource.TestStep{PreConfig: func() { directors["d2"].takeRequests("") }, Config: changed},
	)
	if writes := slices.DeleteFunc(directors["d2"].takeRequests("PUT"), func(r string) bool {
		return strings.HasSuffix(r, "dry_run=true")
	}); len(writes) != 1 {
		t.Errorf("a change was %d requests: %q", len(writes), writes)
	}
}
