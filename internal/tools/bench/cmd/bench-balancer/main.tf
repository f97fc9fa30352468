terraform {
  required_providers {
    lvs = { source = "lvs-director/lvs" }
  }
}

provider "lvs" {
  directors = {
    d1 = { endpoint = "https://192.0.2.11:8443" }
    d2 = { endpoint = "https://192.0.2.12:8443" }
  }
  ca_cert_file = "ca.pem"
  token_file   = "token"
}

resource "lvs_check_script" "router" {
  name = "router"
  ping = { address = "192.0.2.1" }
  fall = 3
}

resource "lvs_vrrp_instance" "web" {
  name              = "web"
  virtual_router_id = 51
  interface         = "eth0"
  virtual_addresses = ["192.0.2.100/24"]
  members = {
    d1 = { priority = 150 }
    d2 = { priority = 100 }
  }
  track_scripts = { (lvs_check_script.router.name) = { weight = -60 } }
}

resource "lvs_virtual_server" "web" {
  name              = "web"
  address           = "192.0.2.100"
  port              = 80
  forwarding_method = "dr"
  health_check      = { http = { path = "/healthz" } }
}

resource "lvs_real_server" "web" {
  for_each       = toset(["192.0.2.21", "192.0.2.22"])
  virtual_server = lvs_virtual_server.web.name
  address        = each.value
  port           = 80
}
