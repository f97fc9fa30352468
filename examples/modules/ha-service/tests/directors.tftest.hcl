# Runs against the two directors in LVS_DIRECTORS. In-memory agents (lvs-agent run --dev) are enough.
provider "lvs" {}

variables {
  name              = "web"
  virtual_router_id = 51
  virtual_address   = "192.0.2.100/24"
  priorities        = { d1 = 150, d2 = 100 }
  servers           = { "192.0.2.21:80" = {}, "192.0.2.22:80" = { weight = 2 } }
}

run "directors_have_it" {

  assert {
    condition     = alltrue([for director in values(output.status.virtual_server) : director.state == "in_sync"])
    error_message = "The virtual server is not in sync: ${jsonencode(output.status)}."
  }

  assert {
    condition     = output.directors == toset(["d1", "d2"])
    error_message = "Both directors must be members of the VRRP instance."
  }
}

run "a_server_more" {

  variables {
    servers = { "192.0.2.21:80" = {}, "192.0.2.22:80" = {}, "192.0.2.23:80" = {} }
  }

  assert {
    condition     = alltrue([for director in values(output.status.real_server_group) : director.state == "in_sync"])
    error_message = "The real servers are not in sync: ${jsonencode(output.status)}."
  }
}
