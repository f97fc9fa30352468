resource "lvs_real_server" "rest_admin" {
  virtual_server = lvs_virtual_server.admin.name
  address        = "192.0.2.21"
  port           = lvs_virtual_server.admin.port
}
