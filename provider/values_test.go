package provider

import (
	"testing"

	"github.com/hashicorp/terraform-plugin-testing/helper/resource"
)

// Modules pass on variables whose default is "" or 0. Terraform rejects an apply that returns null for them.
func TestEmptyValueMeansOmitted(t *testing.T) {
	t.Parallel()
	runSteps(t, resource.TestStep{Config: providerBlock(newDirectors(t, "d1", "d2")) + `
resource "lvs_virtual_server" "test" {
  name              = "web"
  address           = "192.0.2.100"
  port              = 80
  firewall_mark     = 0
  family            = ""
  forwarding_method = "dr"
  on_failure        = ""
  persistence       = { engine = "", prefix_length = 0 }
  sorry_server      = { address = "192.0.2.99", port = 80, forwarding_method = "" }
}
resource "lvs_real_server" "test" {
  virtual_server    = lvs_virtual_server.test.name
  address           = "192.0.2.21"
  port              = 80
  forwarding_method = ""
  initial_state     = ""
  on_failure        = ""
}
resource "lvs_vrrp_instance" "test" {
  name               = "web"
  virtual_router_id  = 51
  interface          = "eth0"
  members            = { d1 = { priority = 150 }, d2 = {} }
  virtual_addresses  = ["192.0.2.100/24"]
  address_options    = { "192.0.2.100/24" = { interface = "", label = "" } }
  excluded_addresses = [{ address = "198.51.100.1/24", interface = "", label = "" }]
  virtual_routes = [
    { destination = "10.0.0.0/8", via = "192.0.2.1", interface = "", type = "", metric = 0, table = 0 },
  ]
}`})
}
