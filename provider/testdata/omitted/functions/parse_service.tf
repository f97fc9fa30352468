resource "lvs_real_server" "rest_web" {
  virtual_server = lvs_virtual_server.web.name
  address        = "2001:db8::21"
  port           = lvs_virtual_server.web.port
}
