resource "lvs_real_server" "rest_ldap" {
  virtual_server = lvs_virtual_server.ldap.name
  address        = "192.0.2.21"
  port           = lvs_virtual_server.ldap.port
}
