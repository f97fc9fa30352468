# A pair of directors whose real servers come from DNS, so that scaling the pool needs no Terraform run.

terraform {
  required_version = ">= 1.11"
  required_providers {
    lvs = {
      source = "lvs-director/lvs"
    }
  }
}

provider "lvs" {
  directors    = { for name, d in var.directors : name => { endpoint = d.endpoint } }
  token        = var.token
  ca_cert_file = var.ca_cert_file
}

resource "lvs_vrrp_instance" "web" {
  name              = "web"
  virtual_router_id = 51
  interface         = "eth0"
  virtual_addresses = ["192.0.2.100/24"]
  members           = { for name, d in var.directors : name => { priority = d.priority } }
}

resource "lvs_virtual_server" "web" {
  name              = "web"
  address           = "192.0.2.100"
  port              = 80
  scheduler         = "wlc"
  forwarding_method = "dr"
  slow_start        = "10s"
  health_check      = { interval = "5s", timeout = "4s", http = { path = "/" } }
}

resource "lvs_real_server_group" "web" {
  virtual_server = lvs_virtual_server.web.name
  discovery = {
    dns          = { name = var.pool_name, port = 80, resolvers = ["192.0.2.2"] }
    networks     = ["192.0.2.0/24"] # DNS cannot send clients anywhere else
    remove_after = var.remove_after
  }
}
