package provider

import (
	"strings"
	"testing"
)

// manyNewObjects are 49 resources: a pair of routers, six services and forty servers.
const manyNewObjects = `
resource "lvs_check_script" "gateway" {
  name    = "gateway"
  command = ["/scripts/ping"]
}
resource "lvs_vrrp_instance" "many" {
  count             = 2
  name              = "router-${count.index}"
  virtual_router_id = count.index + 51
  interface         = "eth0"
  virtual_addresses = ["192.0.2.${count.index + 100}/24"]
  members           = { d1 = { priority = 150 }, d2 = { priority = 100 } }
}
resource "lvs_virtual_server" "many" {
  count             = 6
  name              = "service-${count.index}"
  address           = "192.0.2.100"
  port              = 80 + count.index
  forwarding_method = "nat"
  health_check      = { http = { path = "/health" } }
}
resource "lvs_real_server" "many" {
  count          = 40
  virtual_server = lvs_virtual_server.many[count.index % 6].name
  address        = "10.0.0.${count.index + 1}"
  port           = 80
}
`

func TestPlanOfNewObjectsIsShort(t *testing.T) {
	t.Parallel()
	w := terraformWorkspace(t, "", providerBlock(newDirectors(t, "d1", "d2")))
	w.write(t, "main.tf", manyNewObjects)
	plan := w.must(t, "plan")
	if lines := strings.Count(plan, "\n"); !strings.Contains(plan, "Plan: 49 to add") || lines >= 1000 {
		t.Errorf("the plan of 49 new objects has %d lines:\n%s", lines, plan[:min(len(plan), 5000)])
	}
}
