resource "lvs_real_server" "rest_dns" {
  virtual_server = lvs_virtual_server.dns.name
  address        = "192.0.2.21"
  port           = lvs_virtual_server.dns.port
}

resource "lvs_vrrp_instance" "rest" {
  name              = "rest"
  interface         = "eth0"
  virtual_router_id = 99
  virtual_addresses = ["192.0.2.102/24"]
  members           = { d1 = { priority = 150 }, d2 = { priority = 100 } }
}

resource "lvs_vrrp_instance" "rest6" {
  name              = "rest6"
  interface         = "eth0"
  virtual_router_id = 98
  virtual_addresses = ["fe80::98/64", "2001:db8::103/64"]
  members           = { d1 = { priority = 150 }, d2 = { priority = 100 } }
}
