package provider

import (
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

func TestPlanWarnsOfEveryServiceThatIsDown(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	w := quickWorkspace(t, "", providerBlock(directors, warnOfUnreachable))
	w.write(t, "services.tf", `
resource "lvs_virtual_server" "all" {
  for_each          = { api = 81, web = 82, shop = 83, retired = 84 }
  name              = each.key
  address           = "192.0.2.100"
  port              = each.value
  forwarding_method = "nat"
  meant             = each.key == "retired" ? ["service_down"] : null
}
resource "lvs_real_server" "all" {
  for_each       = lvs_virtual_server.all
  virtual_server = each.value.name
  address        = "192.0.2.21"
  port           = 80
}`)
	w.must(t, "apply", "-auto-approve")
	set := func(service string, server spec.RealServerState) {
		for _, d := range directors {
			d.reportServices(func(_ string, v *spec.VirtualServerStatus) {
				v.VirtualServerState = spec.VirtualServerState{State: service}
			})
			d.reportServers(func(_ string, v *spec.RealServerStatus) { v.RealServerState = server })
			d.takeRequests("")
		}
	}
	set(spec.ServiceUp, spec.RealServerState{Healthy: true, Weight: 1})
	wantCost(t, w, "")

	set(spec.ServiceDown, spec.RealServerState{Reason: "status 404"})
	const down = "Virtual Server api Is Down; Virtual Server shop Is Down; Virtual Server web Is Down"
	if plan := wantCost(t, w, down); !hasNoChanges(plan) || !strings.Contains(plan, "404.") {
		t.Errorf("want no changes, and the reason of the check:\n%s", plan)
	}
	if requests := directors["d1"].takeRequests(""); len(requests) != 1 {
		t.Errorf("the plan sent %q, want only the request for the snapshot", requests)
	}
	directors["d2"].setFault(hangUp)
	wantCost(t, w, down)

	set(spec.ServiceDown, spec.RealServerState{Reason: "no response within 1s"})
	if plan := wantCost(t, w, down); !strings.Contains(plan, "fail_open") {
		t.Errorf("want the advice to fail open:\n%s", plan)
	}
}

func TestPlanWarnsWhenTheLastServerLeaves(t *testing.T) {
	testmark.Long(t)
	t.Parallel()
	directors, w := startServing(t, twoServers())
	for _, d := range directors {
		d.setConnections(map[string]uint64{"192.0.2.21:80": 0, "192.0.2.22:80": 0})
	}
	servers := func(form string, last ...int) string { return layout{service: "web", form: form, servers: last}.hcl() }
	weights := func(of string) string { return strings.TrimSuffix(twoServers().hcl(), "}") + "weight = " + of + "\n}" }
	const last = "A Resource Gives Up the Last Server of Virtual Server web"
	for _, test := range []struct{ config, want string }{
		{servers("for_each"), last},
		{weights("0"), last},
		{weights(`each.value == "192.0.2.21" ? 0 : 1`), ""},
		{servers("group", 31, 32), ""},
	} {
		w.write(t, "resource.tf", test.config)
		wantCost(t, w, test.want)
	}

	// The server that stays fails its check.
	directors["d1"].setConnections(map[string]uint64{"192.0.2.21:80": 0})
	w.write(t, "resource.tf", servers("for_each", 22))
	wantCost(t, w, last)
}

// The option needs Terraform 1.17, so the stand-in makes its calls.
func TestMinimalRefreshKeepsTheWarningAboutTheLastServer(t *testing.T) {
	t.Parallel()
	const last = "A Resource Gives Up the Last Server of Virtual Server web"
	servers := func(last ...int) string { return layout{service: "web", form: "for_each", servers: last}.hcl() }
	weights := func(of string) string { return strings.TrimSuffix(twoServers().hcl(), "}") + "weight = " + of + "\n}" }
	for name, test := range map[string]struct{ config, option, want string }{
		"all are removed":      {servers(), "-destroy=false", last},
		"all get weight 0":     {weights("0"), "-destroy=false", last},
		"weight 0, one by one": {weights("0"), "-parallelism=1", last}, // the plan that finds the loss is discarded
		"removed and weight 0": {strings.TrimSuffix(servers(21), "}") + "weight = 0\n}", "-destroy=false", last},
		"one stays":            {servers(21), "-destroy=false", ""},
		"others take over":     {servers(31, 32), "-destroy=false", ""},
		"destroy":              {twoServers().hcl(), "-destroy", ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			directors, w := startServingIn(t, inProcess, twoServers())
			for _, d := range directors {
				d.setConnections(map[string]uint64{"192.0.2.21:80": 0, "192.0.2.22:80": 0})
			}
			w.write(t, "resource.tf", test.config)
			wantCost(t, w, test.want, "-minimal-refresh", test.option)
		})
	}
}

func TestPlanWarnsOfDrainingTheLastServer(t *testing.T) {
	requireTerraform(t, 14)
	t.Parallel()
	w := newRootModule(t, providerBlock(servingDirectors(t, map[string]uint64{"192.0.2.21:80": 0, "192.0.2.22:80": 0})))
	w.write(t, "actions.tf", `
action "lvs_drain" "web" {
  count = 2
  config {
    virtual_server = "web"
    address        = "192.0.2.${21 + count.index}"
    port           = 80
  }
}`)
	wantCost(t, w, "", "-invoke=action.lvs_drain.web[0]")
	wantCost(t, w, "An Action Drains the Last Server of Virtual Server web", "-invoke=action.lvs_drain.web")
}
