resource "lvs_virtual_server" "web" {
  name              = "web"
  address           = lvs_anycast_address.web.addresses[0]
  port              = 80
  scheduler         = "mh"
  scheduler_flags   = ["mh-fallback", "mh-port"]
  forwarding_method = "dr"
  health_check      = { tcp = {} }
  fail_open         = {}
}

resource "lvs_real_server" "rest_web" {
  virtual_server = lvs_virtual_server.web.name
  address        = "192.0.2.21"
  port           = lvs_virtual_server.web.port
}
