package provider

import (
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestMeantSuppressesWarnings(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	w := quickWorkspace(t, "", providerBlock(directors))
	config := func(responses ...string) string {
		for len(responses) < 3 {
			responses = append(responses, "")
		}
		return `
resource "lvs_vrrp_instance" "test" {
  name              = "web"
  virtual_router_id = 51
  interface         = "eth0"
  virtual_addresses = ["192.0.2.110/24"]
  sync_group        = "both"
  members           = { d1 = {}, d2 = {} }
  ` + responses[0] + `
}
resource "lvs_ipvs_settings" "test" {
  sysctls = { conn_reuse_mode = 0, expire_nodest_conn = true }
  ` + responses[1] + `
}` + followerConfig(responses[2])
	}
	w.write(t, "main.tf", config())
	w.must(t, "apply", "-auto-approve")
	for _, d := range directors {
		d.setWarning("web", "virtual_router_id (192.0.2.9): give one of them another id")
		d.setState("web", spec.InstanceBackup)
	}
	plan := strings.Join(strings.Fields(strings.ReplaceAll(w.must(t, "plan"), "│", " ")), " ")
	words := []string{"equal_priority", "lone_sync_group", "other_routers", "address_elsewhere", "service_down"}
	for _, word := range words {
		if !strings.Contains(plan, `If this is intentional, set meant = ["`+word+`"].`) {
			t.Errorf("no warning names the answer %s:\n%s", word, plan)
		}
	}
	w.write(t, "main.tf", config(`meant = ["equal_priority", "lone_sync_group", "other_routers"]`, `meant = ["conn_reuse_mode"]`,
		`meant = ["address_elsewhere", "service_down"]`))
	w.must(t, "apply", "-auto-approve")
	wantNoWarning(t, w.must(t, "plan", "-detailed-exitcode"))
}
