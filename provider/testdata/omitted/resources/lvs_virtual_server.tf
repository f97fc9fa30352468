resource "lvs_real_server" "rest" {
  for_each       = toset(["192.0.2.21", "192.0.2.22", "192.0.2.23"])
  virtual_server = lvs_virtual_server.web.name
  address        = each.value
  port           = lvs_virtual_server.web.port
}
