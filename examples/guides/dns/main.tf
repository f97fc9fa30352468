resource "lvs_check_script" "dns" {
  name = "dns"
  dns  = { port = 53, name = "health.example.com", type = "A" }
  fall = 2
}

resource "lvs_vrrp_instance" "dns" {
  name              = "dns"
  virtual_router_id = 53
  interface         = "eth0"
  virtual_addresses = ["192.0.2.100/24"]
  service_ports     = [53, "53/udp"]
  members           = { d1 = { priority = 150 }, d2 = { priority = 100 } }
  track_scripts     = { (lvs_check_script.dns.name) = { weight = -60 } }
  yield_on          = ["service", "network"]
}
