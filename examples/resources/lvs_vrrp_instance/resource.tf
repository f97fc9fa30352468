resource "lvs_vrrp_instance" "web" {
  name                   = "web"
  virtual_router_id      = 51
  interface              = "eth0"
  advertisement_interval = "1s"
  virtual_addresses      = ["192.0.2.100/24"]

  members = {
    d1 = { priority = 150 }
    d2 = { priority = 100 }
  }

  # Fail over if the active director loses its web server or its router.
  track_scripts = {
    (lvs_check_script.web.name) = { weight = -60 }
  }
}

resource "lvs_check_script" "web" {
  name = "web"
  http = { port = 80, path = "/healthz" }
  fall = 2
}
