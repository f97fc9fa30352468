package provider

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const adviceSummary = " Is Not Fully Protected"

func TestPlanAdvisesAPairUntilProtectedOrSuppressed(t *testing.T) {
	t.Parallel()
	w := quickWorkspace(t, "testdata/gateway", providerBlock(newDirectors(t, "d1", "d2")))
	const pair = `
resource "lvs_vrrp_instance" "web" {
  name              = "web"
  virtual_router_id = 51
  interface         = "eth0"
  virtual_addresses = ["192.0.2.100/24"]
  members           = { d1 = { priority = 150 }, d2 = {} }
  %s
}
resource "lvs_virtual_server" "web" {
  name              = "web"
  address           = "192.0.2.100"
  port              = 80
  forwarding_method = "dr"
  %s
}
resource "lvs_ipvs_settings" "all" {
  sysctls = { expire_nodest_conn = true }
  %s
}`
	const plain, line = "recommended = false", "recommended = true"
	for _, test := range []struct {
		instance, service, settings string
		advised                     bool
	}{
		{service: plain, advised: true},
		{service: plain, instance: `meant = ["no_connection_sync"]`},
		{service: plain, settings: `connection_sync = { interface = "eth0", sync_id = 51 }`},
		{service: line},
		{},
	} {
		w.write(t, "pair.tf", fmt.Sprintf(pair, test.instance, test.service, test.settings))
		if output, status := w.terraform(t, "apply", "-auto-approve"); status != 0 {
			t.Fatal(output)
		}
		output, status := w.terraform(t, "plan", "-detailed-exitcode")
		output = strings.Join(strings.Fields(output), " ")
		if status != 0 || strings.Contains(output, adviceSummary) != test.advised || strings.Contains(output, line) != test.advised {
			t.Errorf("%+v: exit status %d: %s", test, status, output)
		}
	}
}

// advisedSite lacks connection sync, the expiry of connections and a health check, unless its placeholders provide them.
const advisedSite = `
resource "lvs_vrrp_instance" "web" {
  name              = "web"
  virtual_router_id = 51
  interface         = "eth0"
  virtual_addresses = ["192.0.2.100/24"]
  members           = { d1 = { priority = 150 }, d2 = {} }
  #instance
}
resource "lvs_virtual_server" "web" {
  name              = "web"
  address           = "192.0.2.100"
  port              = 80
  forwarding_method = "dr"
  recommended       = false
  #service
}
resource "lvs_real_server" "web" {
  count          = 2
  virtual_server = lvs_virtual_server.web.name
  address        = "192.0.2.${21 + count.index}"
  port           = 80
}
#settings`

func protectingSettings(more string) string {
	return `
resource "lvs_ipvs_settings" "all" {
  connection_sync = { interface = "eth0", sync_id = 51 }
  sysctls         = { expire_nodest_conn = true }
  ` + more + "\n}"
}

// adviceIn returns the sorted codes of the advice in an output, each as often as it appears.
func adviceIn(output string) string {
	var codes []string
	for _, warning := range strings.Split(output, "Warning: ") {
		if strings.Contains(warning, adviceSummary) {
			codes = append(codes, regexp.MustCompile(`no_tracker|no_connection_sync|port_reuse|no_health_check`).FindAllString(warning, -1)...)
		}
	}
	slices.Sort(codes)
	return strings.Join(codes, " ")
}

func TestAdviceDescribesThePlannedState(t *testing.T) {
	t.Parallel()
	const (
		ofInstance = "no_connection_sync port_reuse"
		all        = "no_connection_sync no_health_check port_reuse"
		checked    = `health_check = { tcp = {} }`
		follows    = "\n follow = lvs_vrrp_instance.web.name"
	)
	site := func(replacements ...string) string { return strings.NewReplacer(replacements...).Replace(advisedSite) }
	protected := site("#service", checked, "#settings", protectingSettings(""))
	vip := func(more string) string { return instanceHCL("web", `"web"`, 51, more, 100) }

	for name, tt := range map[string]struct{ before, after, want string }{
		"first plan":                {"", site(), all},
		"first plan, in sequence":   {"", site("#service", follows), all},
		"first plan, instance last": {"", site("#instance", "depends_on = [lvs_virtual_server.web]"), all},
		"first plan, protected":     {"", protected, ""},
		"first plan, suppressed":    {"", site("#instance", `meant = ["port_reuse"]`, "#service", checked), "no_connection_sync"},
		"first plan, dependent settings": {"",
			site("#service", checked+follows, "#settings", protectingSettings("depends_on = [lvs_virtual_server.web]")), ""},
		"first plan of a proxy's VIP":       {"", vip("service_ports = [80]"), "no_tracker"},
		"first plan of a VIP for any use":   {"", vip(""), ""},
		"no change":                         {site(), site(), all},
		"no change of a VIP":                {vip(""), vip(""), "no_tracker"},
		"a health check fixes it":           {site(), site("#service", checked), ofInstance},
		"the default fixes it":              {site(), site("recommended       = false", ""), "no_health_check port_reuse"},
		"a tracker fixes it":                {vip(""), vip(`track_interfaces = { eth0 = {} }`), ""},
		"new settings fix it":               {site(), protected, ""},
		"the plan removes the health check": {protected, site("#settings", protectingSettings("")), "no_health_check"},
		"unknown settings may fix it": {site(), site("#service", checked, "#settings", `resource "terraform_data" "id" { input = 51 }`+
			strings.Replace(protectingSettings(""), "51", "terraform_data.id.output", 1)), ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := terraformWorkspace(t, "", providerBlock(newDirectors(t, "d1", "d2")))
			w.write(t, "main.tf", `provider "lvs" {}`+"\n"+tt.before)
			if tt.before != "" {
				w.must(t, "apply", "-auto-approve")
			}

			w.write(t, "main.tf", `provider "lvs" {}`+"\n"+tt.after)
			output := w.planDespiteStalls(t, []string{"plan"}, func(output string) bool { return adviceIn(output) == tt.want })
			if got := adviceIn(output); got != tt.want {
				t.Errorf("advice %q, want %q:\n%s", got, tt.want, output)
			}
		})
	}
}
