variable "backend_interface" {
  description = "The directors' interface on the backend network"
}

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

  # The backends' gateway moves together with the VIP.
  excluded_addresses = [{ address = "10.0.0.1/24", interface = var.backend_interface }]
}

resource "lvs_virtual_server" "web" {
  name              = "web"
  address           = "192.0.2.100"
  port              = 8080
  forwarding_method = "nat"
  health_check      = { http = { path = "/" } }
}

resource "lvs_real_server" "web" {
  for_each       = toset(["10.0.0.21", "10.0.0.22"])
  virtual_server = lvs_virtual_server.web.name
  address        = each.value
  port           = 8080
}
