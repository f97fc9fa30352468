# Runs against the two directors in LVS_DIRECTORS. In-memory agents (lvs-agent run --dev) are enough.
provider "lvs" {}

variables {
  virtual_router_id = 51
  virtual_address   = "192.0.2.100/24"
  priorities        = { d1 = 150, d2 = 100 }
  name_servers      = ["192.0.2.21", "192.0.2.22"]
  question          = { name = "example.com" }
}

run "directors_have_it" {

  assert {
    condition     = alltrue([for service in values(output.status.virtual_servers) : service["d1"].state == "in_sync" && service["d2"].state == "in_sync"])
    error_message = "The virtual servers are not in sync: ${jsonencode(output.status)}."
  }
}
