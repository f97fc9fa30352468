resource "lvs_vrrp_instance" "web" {
  name              = "web"
  virtual_router_id = 51
  interface         = "eth0"
  virtual_addresses = ["192.0.2.100/24"]
  members           = { d1 = { priority = 150 }, d2 = { priority = 100 } }

  track_virtual_servers = { (lvs_virtual_server.web.name) = { weight = -60 } }
}

resource "lvs_virtual_server" "web" {
  name              = "web"
  address           = "192.0.2.100"
  port              = 80
  forwarding_method = "nat"
  source_nat        = {} # the servers see 192.0.2.100 as their client
  health_check      = { http = { path = "/" } }
}

resource "lvs_real_server_group" "web" {
  virtual_server = lvs_virtual_server.web.name
  servers = {
    "198.51.100.21:80" = {}
    "198.51.100.22:80" = {}
  }
}
