package provider

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
)

// namedSite appends the entries of local.late to the values that identify its objects. They are empty, but one is not known yet.
const namedSite = `
resource "terraform_data" "late" { input = { empty = "", run = %[1]q } }
locals {
  late = { for key in ["script", "instance", "service", "idle", "servers", "one server", "address", "group"] :
    key => key == %[1]q ? terraform_data.late.output.empty : "" }
}
resource "lvs_check_script" "up" {
  name = "up${local.late.script}"
  tcp  = { port = 80 }
}
resource "lvs_vrrp_instance" "web" {
  name              = "web${local.late.instance}"
  virtual_router_id = 51
  interface         = "eth0"
  virtual_addresses = ["192.0.2.100/24"]
  members           = { d1 = { priority = 150 }, d2 = { priority = 100 } }
  track_scripts     = { (lvs_check_script.up.name) = { weight = -10 } }
  meant             = ["no_connection_sync", "port_reuse"]
}
resource "lvs_virtual_server" "all" {
  for_each          = { 80 = "web${local.late.service}", 81 = "api", 82 = "idle${local.late.idle}" }
  name              = each.value
  address           = "192.0.2.100"
  port              = each.key
  forwarding_method = "dr"
  meant             = ["no_health_check"]
}
resource "lvs_real_server" "web" {
  count          = 2
  virtual_server = "${lvs_virtual_server.all[80].name}${local.late.servers}${count.index == 0 ? local.late["one server"] : ""}"
  address        = "192.0.2.${21 + count.index}${local.late.address}"
  port           = 80
}
resource "lvs_real_server_group" "api" {
  virtual_server = "${lvs_virtual_server.all[81].name}${local.late.group}"
  servers        = { "192.0.2.21:81" = {} }
}`

func TestPlanRejectsAReplacementForAnUnknownValueThatIsAnOutage(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	w := terraformWorkspace(t, "", providerBlock(directors))
	w.write(t, "provider.tf", `provider "lvs" {}`)
	w.write(t, "main.tf", fmt.Sprintf(namedSite, "none"))
	w.must(t, "apply", "-auto-approve")
	makeActive(directors, "d1")

	outage := regexp.MustCompile(`Error: Replacing (.*) Can Cause an Outage`)

	for unknown, want := range map[string]string{
		"instance":   "VRRP Instance web",
		"service":    "Virtual Server web",
		"servers":    "the Servers of Virtual Server web",
		"group":      "the Servers of Virtual Server api",
		"idle":       "", // it has no servers
		"one server": "", // the other one serves
		"address":    "", // the directors stage the deletes
		"script":     "", // its last result is kept
	} {
		w.write(t, "main.tf", fmt.Sprintf(namedSite, unknown))
		output, code := w.terraform(t, "plan")

		var got []string
		for _, match := range outage.FindAllStringSubmatch(output, -1) {
			got = append(got, match[1])
		}
		namesTarget := strings.Contains(output, "-target=")
		if isAccepted := code == 0 && strings.Contains(output, "must be replaced"); isAccepted != (want == "") ||
			strings.Join(got, "; ") != want || namesTarget != (want != "") {
			t.Errorf("unknown %s: outages of %q, want %q:\n%s", unknown, got, want, output)
		}
	}

	w.write(t, "main.tf", fmt.Sprintf(namedSite, "servers"))
	w.wantError(t, "Can Cause an Outage", "plan", "-refresh=false")

	// A destroy begins with an ordinary plan.
	w.must(t, "plan", "-destroy")
	w.must(t, "refresh")

	w.write(t, "provider.tf", `provider "lvs" { verify_changes = false }`)
	w.mustPrint(t, "Warning: Replacing the Servers", "plan")
	w.write(t, "provider.tf", `provider "lvs" {}`)

	// The advice leaves nothing to replace.
	w.write(t, "main.tf", fmt.Sprintf(namedSite, "service"))
	w.must(t, "apply", "-auto-approve", "-target=terraform_data.late")
	w.must(t, "plan", "-detailed-exitcode")

	w.write(t, "main.tf", fmt.Sprintf(namedSite, "instance"))
	w.must(t, "destroy", "-auto-approve")
}
