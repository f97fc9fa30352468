# Runs against the two directors in LVS_DIRECTORS. In-memory agents (lvs-agent run --dev) are enough.
provider "lvs" {}

variables {
  name       = "web"
  priorities = { d1 = 150, d2 = 100 }
  outside    = { virtual_router_id = 51, virtual_address = "192.0.2.100/24" }
  inside     = { virtual_router_id = 52, virtual_address = "10.0.0.1/24" }
  servers    = { "10.0.0.21:8080" = {}, "10.0.0.22:8080" = {} }
}

run "directors_have_it" {

  assert {
    condition     = alltrue([for side in values(output.status.vrrp_instances) : side["d1"].state == "in_sync" && side["d2"].state == "in_sync"])
    error_message = "The VRRP instances are not in sync: ${jsonencode(output.status)}."
  }
}
