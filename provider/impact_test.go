package provider

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

var costTitle = regexp.MustCompile(`Warning: ((This Plan|A Resource|An Action|The Resource|Replacing|IPVS Settings Resource|` +
	`VRRP Instance [a-z]|Virtual Server [a-z]).*)`)

// costsOf returns the sorted titles of a plan's warnings about traffic.
func costsOf(plan string) string {
	var costs []string
	for _, match := range costTitle.FindAllStringSubmatch(plan, -1) {
		costs = append(costs, match[1])
	}
	slices.Sort(costs)
	return strings.Join(costs, "; ")
}

// wantCost returns a plan, and fails the test unless its warnings about traffic are these, sorted and joined by "; ".
func wantCost(t *testing.T, w workspace, want string, arguments ...string) string {
	t.Helper()
	plan := w.planDespiteStalls(t, append([]string{"plan"}, arguments...), func(output string) bool { return costsOf(output) == want })
	if costs := costsOf(plan); costs != want {
		t.Errorf("the plan says %q of its cost, want %q:\n%s", costs, want, plan)
	}
	return plan
}

const drainsInUse = "This Plan Removes Servers in Use From Their Resources"

func TestPlanReportsThatItDrainsServersInUse(t *testing.T) {
	testmark.Long(t)
	t.Parallel()
	for _, form := range []string{"for_each", "group"} {
		t.Run(form, func(t *testing.T) {
			t.Parallel()
			is := layout{service: "web", form: form, servers: []int{21, 22, 23}}
			directors, w := startServing(t, is)
			for _, d := range directors {
				d.setConnections(map[string]uint64{"192.0.2.21:80": 100, "192.0.2.22:80": 240, "192.0.2.23:80": 1})
			}
			wantCost(t, w, "")
			wantCost(t, w, drainsInUse, "-destroy")
			less := is
			less.servers = []int{23}
			w.write(t, "resource.tf", less.hcl())
			wantCost(t, w, drainsInUse)
			is.suffix, is.service = 1, "www" // which takes nothing out of service
			w.write(t, "resource.tf", is.hcl())
			wantCost(t, w, "")
			for _, d := range directors {
				d.setConnections(nil)
			}
			w.write(t, "resource.tf", less.hcl())
			wantCost(t, w, "")
			endConnections(directors)
		})
	}
}

func TestPlanWarnsOnceOfAllServersThatItDrains(t *testing.T) {
	testmark.Long(t)
	t.Parallel()
	directors, w := startServing(t, layout{service: "web", form: "for_each", servers: []int{21, 22, 23}})
	directors["d2"].setConnections(nil)
	directors["d1"].setConnections(map[string]uint64{"192.0.2.21:80": 1, "192.0.2.22:80": 1, "192.0.2.23:80": 0})
	w.write(t, "resource.tf", layout{service: "web", form: "for_each", servers: []int{23}}.hcl())
	wantCost(t, w, drainsInUse, "-parallelism=1")

	// A group under a new name takes over only its own servers.
	w.write(t, "resource.tf", layout{service: "www", form: "group", servers: []int{21}}.hcl())
	wantCost(t, w, drainsInUse)

	w.write(t, "resource.tf", replaceOnce(t, twoServers().hcl(), "192.0.2.100", "192.0.2.101"))
	wantCost(t, w, "Virtual Server web Breaks Its Open Connections")

	for _, config := range []string{
		replaceOnce(t, twoServers().hcl(), `"dr"`, `"nat"`),
		strings.TrimSuffix(twoServers().hcl(), "}") + `forwarding_method = each.value == "192.0.2.21" ? "tunnel" : "dr"` + "\n}",
	} {
		w.write(t, "resource.tf", config)
		wantCost(t, w, "Virtual Server web May Be Interrupted")
	}
}

func TestPlanReportsThatAddressesAreHandedOver(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	w := quickWorkspace(t, "", providerBlock(directors))
	config := func(members, more string) string {
		return `
resource "lvs_vrrp_instance" "test" {
  name              = "web"
  virtual_router_id = 51
  interface         = "eth0"
  virtual_addresses = ["192.0.2.100/24"]
  members           = { ` + members + ` }
  ` + more + `
}`
	}
	const pair = "d1 = { priority = 150 }, d2 = { priority = 100 }"
	w.write(t, "main.tf", config(pair, ""))
	w.must(t, "apply", "-auto-approve")
	makeActive(directors, "d1")
	const once = "VRRP Instance web Fails Over Once"
	for _, test := range []struct{ config, want string }{
		{config(pair, ""), ""},
		{config("d1 = { priority = 120 }, d2 = { priority = 100 }", ""), ""},
		{config("d1 = { priority = 150 }, d2 = { priority = 200 }", ""), once},
		{config("d1 = { priority = 90 }, d2 = { priority = 100 }", ""), once},
		{config("d1 = { priority = 90 }, d2 = { priority = 100 }", "preempt = false"), ""},
		{config("d2 = { priority = 100 }", ""), once},
		{strings.Replace(config(pair, ""), "51", "52", 1), "VRRP Instance web Is Down for About 3.4s"}, // not a current message in one literal
		{strings.Replace(config(pair, ""), `"web"`, `"outside"`, 1), ""},
		{strings.NewReplacer(`"web"`, `"outside"`, "51", "52").Replace(config(pair, "")), "Replacing VRRP Instance web Can Take It Down for About 3.4s"},
	} {
		w.write(t, "main.tf", test.config)
		wantCost(t, w, test.want)
	}
}
