terraform {
  required_providers {
    lvs = { source = "lvs-director/lvs" }
  }
}

variable "token" {}
variable "ca_cert_file" {}
variable "vrrp" { default = true }
variable "local_service" { default = false }

provider "lvs" {
  directors      = { d1 = { endpoint = "https://192.0.2.11:8443" }, d2 = { endpoint = "https://192.0.2.12:8443" } }
  token          = var.token
  ca_cert_file   = var.ca_cert_file
  on_unreachable = "warn"
  verify_changes = false # the test repairs outages with an apply
}

resource "lvs_vrrp_instance" "web" {
  count                  = var.vrrp ? 1 : 0
  name                   = "web"
  virtual_router_id      = 51
  interface              = "eth0"
  advertisement_interval = "1s"
  virtual_addresses      = ["192.0.2.100/24"]
  members                = { d1 = { priority = 150 }, d2 = { priority = 100 } }
}

resource "lvs_virtual_server" "web" {
  name              = "web"
  address           = "192.0.2.100"
  port              = 80
  forwarding_method = "dr"
  drain_timeout     = "0s"
  health_check      = { interval = "1s", timeout = "900ms", fall = 3, rise = 1, tcp = {} }
}

resource "lvs_real_server" "web" {
  for_each       = toset(["192.0.2.21", "192.0.2.22"])
  virtual_server = lvs_virtual_server.web.name
  address        = each.key
  port           = 80
}

resource "lvs_virtual_server" "local" {
  count             = var.local_service ? 1 : 0
  name              = "local"
  directors         = ["d1"]
  address           = "192.0.2.100"
  port              = 81
  forwarding_method = "dr"
  drain_timeout     = "0s"
}

resource "lvs_real_server" "local" {
  count          = var.local_service ? 1 : 0
  virtual_server = lvs_virtual_server.local[0].name
  directors      = ["d1"]
  address        = "192.0.2.21"
  port           = 81
}
