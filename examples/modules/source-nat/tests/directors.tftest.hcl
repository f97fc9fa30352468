# Runs against the two directors in LVS_DIRECTORS. In-memory agents (lvs-agent run --dev) are enough.
provider "lvs" {}

variables {
  name              = "web"
  priorities        = { d1 = 150, d2 = 100 }
  virtual_router_id = 51
  virtual_address   = "192.0.2.100/24"
  servers           = { "198.51.100.21:80" = {}, "198.51.100.22:80" = {} }
}

run "applies" {
  assert {
    condition     = alltrue([for director in values(output.status.virtual_server) : director.state == "in_sync"])
    error_message = "The virtual server is not in sync: ${jsonencode(output.status)}."
  }
}
