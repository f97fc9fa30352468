package provider

import (
	"fmt"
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
}
resource "lvs_ipvs_settings" "all" {
  sysctls = { expire_nodest_conn = true }
  %s
}`
	const line = `connection_sync = { interface = "eth0", sync_id = 51 }`
	for _, test := range []struct {
		instance, settings string
		advised            bool
	}{{"", "", true}, {`meant = ["no_connection_sync"]`, "", false}, {"", line, false}} {
		w.write(t, "pair.tf", fmt.Sprintf(pair, test.instance, test.settings))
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
