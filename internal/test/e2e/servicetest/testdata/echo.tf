resource "lvs_virtual_server" "echo" {
  name              = "echo"
  address           = "192.0.2.100"
  port              = 7
  scheduler         = "rr"
  forwarding_method = "dr"
  health_check      = { tcp = {} }
}

resource "lvs_real_server" "echo" {
  for_each       = toset(["192.0.2.21", "192.0.2.22"])
  virtual_server = lvs_virtual_server.echo.name
  address        = each.value
  port           = 7
}
