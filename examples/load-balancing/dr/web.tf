resource "lvs_vrrp_instance" "web" {
  name              = "web"
  virtual_router_id = 51 # unique on the network
  interface         = var.interface
  virtual_addresses = ["192.0.2.100/24"]
  members = {
    d1 = { priority = 150 } # the highest priority holds the VIP
    d2 = { priority = 100 }
  }
  track_scripts = { (lvs_check_script.router.name) = { weight = -60 } }
}

resource "lvs_virtual_server" "web" {
  name              = "web"
  address           = "192.0.2.100"
  port              = 8080
  forwarding_method = "dr"
  health_check      = { http = { path = "/" } }
}

resource "lvs_real_server" "web" {
  for_each       = toset(["192.0.2.21", "192.0.2.22"])
  virtual_server = lvs_virtual_server.web.name
  address        = each.value
  port           = 8080
}
