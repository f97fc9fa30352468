package provider

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

// titlesOf returns the sorted titles of the warnings that an edit causes.
func titlesOf(output string) string {
	ofFixture := regexp.MustCompile(`development overrides|Is Not Fully Protected`)

	var titles []string
	for _, match := range regexp.MustCompile(`Warning: (.*)`).FindAllStringSubmatch(output, -1) {
		if !ofFixture.MatchString(match[1]) {
			titles = append(titles, match[1])
		}
	}
	slices.Sort(titles)
	return strings.Join(titles, "; ")
}

// wantTitles runs a command on a configuration, and fails the test unless its warnings are one of the wanted lists.
func wantTitles(t *testing.T, w workspace, config, command string, want ...string) {
	t.Helper()
	w.write(t, "main.tf", config)

	output := w.planDespiteStalls(t, strings.Fields(command), func(output string) bool { return slices.Contains(want, titlesOf(output)) })
	if got := titlesOf(output); !slices.Contains(want, got) {
		t.Errorf("%s warns %q, want one of %q:\n%s", command, got, want, output)
	}

	// Each of these warnings is about something that a later resource can prevent.
	for _, warning := range strings.Split(output, "Warning: ")[1:] {
		if titlesOf("Warning: "+warning) != "" && !strings.Contains(strings.ToLower(warning), "unless") {
			t.Errorf("a warning has no condition: %s", warning)
		}
	}
}

// instanceHCL returns an instance whose VIPs are 192.0.2.N.
func instanceHCL(label, name string, id int, more string, vips ...int) string {
	var addresses []string
	for _, n := range vips {
		addresses = append(addresses, fmt.Sprintf(`"192.0.2.%d/24"`, n))
	}

	return fmt.Sprintf(`
resource "lvs_vrrp_instance" %q {
  name              = %s
  virtual_router_id = %d
  interface         = "eth0"
  virtual_addresses = [%s]
  members           = { d1 = { priority = 150 }, d2 = { priority = 100 } }
  %s
}`, label, name, id, strings.Join(addresses, ", "), more)
}

// activePair applies a configuration with real Terraform, whose order of calls these tests depend on.
func activePair(t *testing.T, config string) workspace {
	t.Helper()
	directors := newDirectors(t, "d1", "d2")
	w := terraformWorkspace(t, "", "")
	w.write(t, "provider.tf", providerBlock(directors)+`
terraform {
  required_providers {
    lvs = { source = "lvs-director/lvs" }
  }
}`)
	w.write(t, "main.tf", config)
	w.must(t, "apply", "-auto-approve")

	makeActive(directors, "d1")
	for _, d := range directors {
		d.setConnections(map[string]uint64{"192.0.2.21:80": 3})
	}
	return w
}

func TestPlanDistinguishesAnOutageFromARelabel(t *testing.T) {
	t.Parallel()
	before := instanceHCL("old", `"web"`, 51, "", 100, 101)
	relabeled := instanceHCL("new", `"web"`, 51, "", 100, 101)
	w := activePair(t, before)

	const (
		releases = "The Resource of VRRP Instance web Releases 192.0.2.100 and 192.0.2.101"
		one      = "VRRP Instance web Releases 192.0.2.101"
		moved    = "\nmoved {\n from = lvs_vrrp_instance.old\n to = lvs_vrrp_instance.new\n}"
		later    = "\nresource \"terraform_data\" \"later\" { input = \"web\" }"
	)
	shrunk := instanceHCL("old", `"web"`, 51, "", 100)

	// Directors remember the transfers of earlier plans with the same attributes, and then a create knows that it takes over.
	neverPlanned := instanceHCL("new", `"web"`, 51, "preempt = true", 100, 101)

	for _, test := range []struct {
		name, config, command string
		want                  []string
	}{
		{"removed", "", "plan", []string{releases}},
		{"destroy", before, "plan -destroy", []string{releases}},
		{"serial destroy", before, "plan -destroy -parallelism=1", []string{releases}},
		{"one VIP less", shrunk, "plan", []string{one}},
		{"relabel", relabeled, "plan", []string{""}},
		{"relabel with one VIP less", instanceHCL("new", `"web"`, 51, "", 100), "plan", []string{one}},
		{"relabel with an unknown value", instanceHCL("new", `"web"`, 51, "sync_group = terraform_data.later.output", 100, 101) + later, "plan", []string{""}},
		{"serial relabel with moved", relabeled + moved, "plan -parallelism=1", []string{""}},
		{"serial relabel", neverPlanned, "plan -parallelism=1", []string{releases, "VRRP Instance web Already Exists"}},
		{"serial removal", "", "plan -parallelism=1", []string{releases}},
		{"unknown name", instanceHCL("new", "terraform_data.later.output", 51, "", 100, 101) + later, "plan", []string{releases}},
		{"VIP moves", shrunk + instanceHCL("api", `"api"`, 52, "", 101), "plan", []string{""}},
		{"VIP moves to a dependent", shrunk + instanceHCL("api", `"api"`, 52, "depends_on = [lvs_vrrp_instance.old]", 101), "plan",
			[]string{one}},
		{"VIP moves from a dependent", instanceHCL("old", `"web"`, 51, "depends_on = [lvs_vrrp_instance.api]", 101) +
			instanceHCL("api", `"api"`, 52, "", 100), "plan", []string{"VRRP Instance Conflicts With Another Object"}},
	} {
		t.Log(test.name)
		wantTitles(t, w, test.config, test.command, test.want...)
	}
}

func TestPlanDistinguishesAReplacementFromAReorderedList(t *testing.T) {
	t.Parallel()
	const script = `
resource "lvs_check_script" "up" {
  name = "up"
  tcp  = { port = 80 }
}`
	list := func(sites string) string {
		return `
locals { sites = [` + sites + `] }
resource "lvs_vrrp_instance" "all" {
  count             = length(local.sites)
  name              = local.sites[count.index][0]
  virtual_router_id = local.sites[count.index][1]
  interface         = "eth0"
  virtual_addresses = ["192.0.2.${local.sites[count.index][1]}/24"]
  members           = { d1 = { priority = 150 }, d2 = { priority = 100 } }
  track_scripts     = { up = {} }
  depends_on        = [lvs_check_script.up]
}
resource "lvs_virtual_server" "all" {
  count             = length(local.sites)
  name              = local.sites[count.index][0]
  address           = "192.0.2.${local.sites[count.index][1]}"
  port              = 80
  forwarding_method = "dr"
  meant             = ["service_down"]
}`
	}
	w := activePair(t, script+list(`["web", 100], ["api", 101]`))

	wantTitles(t, w, script+list(`["api", 101], ["web", 100]`), "plan", "")

	const replaced = "Replacing VRRP Instance web Can Take It Down for About 3.4s; " +
		"Replacing Virtual Server web Can Break Its Open Connections; The Resource of VRRP Instance web Releases 192.0.2.100"
	wantTitles(t, w, script+list(`["www", 102], ["api", 101]`), "plan", replaced)
}

// Terraform discards the warnings of a replacement's second plan.
func TestReplacementReportsItsReferenceToADeletedObject(t *testing.T) {
	t.Parallel()
	script := func(name string) string {
		return "\nresource \"lvs_check_script\" \"up\" {\n name = \"" + name + "\"\n tcp = { port = 80 }\n}"
	}
	const tracks = "track_scripts = { up = {} }\n depends_on = [lvs_check_script.up]"
	w := activePair(t, script("up")+instanceHCL("old", `"web"`, 51, tracks, 100))

	wantTitles(t, w, script("alive")+instanceHCL("old", `"www"`, 52, tracks, 100), "plan",
		"A Resource Gives Up Check Script up While It Is in Use; Replacing VRRP Instance web Can Take It Down for About 3.4s")
}

func TestPlanDistinguishesADrainFromARelabel(t *testing.T) {
	t.Parallel()
	is := layout{service: "web", form: "for_each", servers: []int{21}}
	w := activePair(t, is.hcl())
	const drains = "This Plan Removes Servers in Use From Their Resources"

	wantTitles(t, w, is.hcl(), "plan -destroy", drains)
	wantTitles(t, w, layout{service: "web", form: "for_each"}.hcl(), "plan", "A Resource Gives Up the Last Server of Virtual Server web; "+drains)

	relabeled := strings.NewReplacer(`" "web" {`, `" "new" {`, "lvs_virtual_server.web", "lvs_virtual_server.new").Replace
	wantTitles(t, w, relabeled(is.hcl()), "plan", "")

	is.service = "www"
	wantTitles(t, w, relabeled(is.hcl()), "plan", "")
}

func TestPlanDistinguishesAConflictFromAMove(t *testing.T) {
	t.Parallel()
	testmark.Long(t)
	directors := newDirectors(t, "d1", "d2")
	w := quickWorkspace(t, "../examples/resources/lvs_virtual_server", providerBlock(directors))
	w.write(t, "resource.tf", "")

	before := instanceHCL("old", `"web"`, 51, "", 100, 101)
	w.write(t, "main.tf", before)
	w.must(t, "apply", "-auto-approve")

	for _, d := range directors {
		d.change(spec.KindVRRPInstance, "other", spectest.Instance("other", 60).Value)
	}

	output := func(config string, command ...string) string {
		w.write(t, "main.tf", config)
		return titlesOf(w.must(t, command...))
	}

	const conflicts = "VRRP Instance Conflicts With Another Object"
	if got := output(before+instanceHCL("api", `"api"`, 60, "", 103), "plan"); !slices.Contains(strings.Split(got, "; "), conflicts) {
		t.Errorf("a taken virtual_router_id warns %q", got)
	}

	moved := instanceHCL("old", `"web"`, 51, "", 100) + instanceHCL("api", `"api"`, 52, "", 101)
	w = w.patient()
	if got := output(moved, "plan"); strings.Contains(got, conflicts) {
		t.Errorf("a move warns %q", got)
	}
}
