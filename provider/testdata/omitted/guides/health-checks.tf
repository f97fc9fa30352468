resource "lvs_real_server" "rest" {
  for_each = {
    primary = lvs_virtual_server.primary.port
    names   = lvs_virtual_server.names.port
    cart    = lvs_virtual_server.cart.port
    mail    = lvs_virtual_server.mail.port
    search  = lvs_virtual_server.search.port
    secure  = lvs_virtual_server.secure.port
    time    = lvs_virtual_server.time.port
    logs    = lvs_virtual_server.logs.port
    portal  = lvs_virtual_server.portal.port
  }

  virtual_server = each.key
  address        = "192.0.2.21"
  port           = each.value
}
