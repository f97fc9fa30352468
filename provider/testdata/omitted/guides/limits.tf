resource "lvs_real_server" "rest" {
  for_each = {
    relay    = lvs_virtual_server.relay.port
    intranet = lvs_virtual_server.intranet.port
  }

  virtual_server = each.key
  address        = "192.0.2.21"
  port           = each.value
}

resource "lvs_vrrp_instance" "rest" {
  name              = "rest"
  interface         = "eth0"
  virtual_router_id = 99
  virtual_addresses = ["192.0.2.102/24", "192.0.2.103/24"]
  members           = { d1 = { priority = 150 }, d2 = { priority = 100 } }
}
