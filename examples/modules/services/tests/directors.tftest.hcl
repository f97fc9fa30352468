# Runs against the two directors in LVS_DIRECTORS. In-memory agents (lvs-agent run --dev) are enough.
provider "lvs" {}

variables {
  name              = "site"
  virtual_router_id = 51
  virtual_addresses = ["192.0.2.100/24", "192.0.2.101/24"]
  priorities        = { d1 = 150, d2 = 100 }
  services = {
    web  = { port = 80, servers = ["192.0.2.21:80", "192.0.2.22:80"], http_path = "/healthz" }
    mail = { port = 25, servers = ["192.0.2.23:25"], address = "192.0.2.101" }
    ntp  = { port = 123, servers = ["192.0.2.24:123"], protocol = "udp" }
  }
}

run "directors_have_them" {

  assert {
    condition     = alltrue([for service in values(output.status.virtual_servers) : service["d1"].state == "in_sync" && service["d2"].state == "in_sync"])
    error_message = "The virtual servers are not in sync: ${jsonencode(output.status)}."
  }
}

run "one_service_less" {

  variables {
    services = { web = { port = 80, servers = ["192.0.2.21:80"] } }
  }

  assert {
    condition     = keys(output.services) == ["web"]
    error_message = "A removed service still exists: ${jsonencode(output.services)}."
  }
}
